"""Export trained models as cerberus Brains, and ask Brains encrypted questions.

    import cerberus_host as cerberus

    with cerberus.LocalNode() as node, node.client() as client:
        print(client.ask("sentiment", "a joy from start to end").label)

The program `cerberus`, which is installed with this package, runs as a child process. It holds the
keys, encrypts, verifies proofs and decrypts.
"""

from cerberus_host._client import ChatStream, Client, ask
from cerberus_host._errors import (
    BudgetError,
    CerberusError,
    NotAskedError,
    ProcessError,
    RefusedError,
    RowError,
    UnreachableError,
    UsageError,
    VerificationError,
)
from cerberus_host._export.brain import export
from cerberus_host._export.points import Points
from cerberus_host._export.problem import ExportError
from cerberus_host._model import Model
from cerberus_host._node import LocalNode
from cerberus_host._results import (
    Answer,
    Budget,
    CertifiedRow,
    ClientOnly,
    Description,
    Entry,
    Estimate,
    Explanation,
    Found,
    Listing,
    Match,
    Passage,
    Proof,
    Reason,
    Registration,
    Reply,
    Screening,
    Verdict,
)
from cerberus_host._scorer import Scorer

__all__ = [
    "Answer",
    "Budget",
    "BudgetError",
    "CerberusError",
    "CertifiedRow",
    "ChatStream",
    "Client",
    "ClientOnly",
    "Description",
    "Entry",
    "Estimate",
    "Explanation",
    "ExportError",
    "Found",
    "Listing",
    "LocalNode",
    "Match",
    "Model",
    "NotAskedError",
    "Passage",
    "Points",
    "ProcessError",
    "Proof",
    "Reason",
    "RefusedError",
    "Registration",
    "Reply",
    "RowError",
    "Scorer",
    "Screening",
    "UnreachableError",
    "UsageError",
    "Verdict",
    "VerificationError",
    "ask",
    "export",
]
