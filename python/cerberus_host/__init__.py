"""Export trained models as cerberus Brains, and ask Brains encrypted questions."""

from cerberus_host._export.brain import export
from cerberus_host._export.problem import ExportError

__all__ = ["ExportError", "export"]
