"""Errors that the caller can fix."""

import importlib
from collections.abc import Iterator
from contextlib import contextmanager
from types import ModuleType

from cerberus_host._errors import CerberusError

# The number of characters that an error quotes from another library's message.
CAUSE_MAX = 400


class ExportError(CerberusError):
    """A model could not be exported. The message gives the cause and a fix."""

    kind = "export"


class MismatchError(ExportError):
    """A file does not answer as its model does."""


class ScoresError(ExportError):
    """A model does not give the scores of its production system."""

    # The worst rows, and the likely cause if their differences have a known pattern.
    summary: str = ""
    cause: str = ""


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
    except ImportError as err:
        raise ExportError(
            f"{module} cannot be imported: {err}\nUpgrade it, or install an older version of the "
            "package that the error names: an exporter often lags behind its library."
        ) from err


@contextmanager
def explained(failure: str, advice: str) -> Iterator[None]:
    """Convert the exceptions of other libraries to an ExportError with a fix."""
    try:
        yield
    except ExportError:
        raise
    except Exception as err:
        # Exporters append whole graphs and arrays to their messages.
        cause = " ".join(str(err).split())
        cause = cause if len(cause) <= CAUSE_MAX else cause[:CAUSE_MAX] + "..."
        raise ExportError(f"{failure}: {type(err).__name__}: {cause}\n{advice}") from err
