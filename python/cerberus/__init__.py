"""Export trained models as cerberus Brains, which answer encrypted questions."""

from cerberus.brain import export
from cerberus.problem import ExportError

__all__ = ["ExportError", "export"]
