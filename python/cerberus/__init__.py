"""The former name of the exporter, which is now part of the package cerberus_host."""

from cerberus.brain import export
from cerberus.problem import ExportError

__all__ = ["ExportError", "export"]
