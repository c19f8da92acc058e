"""Errors that the caller can fix."""

import importlib
from types import ModuleType


class ExportError(Exception):
    """A model could not be exported. The message gives the cause and a fix."""


def need(module: str, *others: str) -> ModuleType:
    """Import a module and its dependencies; if one is missing, report how to install them."""
    try:
        for other in others:
            importlib.import_module(other)
        return importlib.import_module(module)
    except ModuleNotFoundError as err:
        packages = {m.split(".")[0].replace("sklearn", "scikit-learn") for m in (module, *others)}
        raise ExportError(
            f"{err.name} is missing; install it with: pip install {' '.join(sorted(packages))}"
        ) from err
