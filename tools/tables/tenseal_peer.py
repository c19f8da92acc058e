"""Score a table with a logistic regression in TenSEAL, for compare.py.

usage: tenseal_peer.py MODEL.json ROWS.csv SCORES.csv

MODEL.json has the "weights" of the raw columns and the "intercept". The script writes each row's
probability, and prints the CPU seconds and the traffic of one row as JSON.

It is tuned for speed: one column fills a ciphertext, so the vendor needs no keys, and one prime
holds a product without rescaling. The answer is not blinded, so the buyer can solve it for the
weights.
"""

import json
import sys
import tempfile
import time
from importlib.metadata import version
from pathlib import Path
from typing import Any

import numpy as np
from tenseal import sealapi

DEGREE, PRIME_BITS = 4096, 60
BLOCK_ROWS = DEGREE // 2

# The product of these scales leaves room for logits of up to 512.
VALUE_SCALE, WEIGHT_SCALE = 2.0**24, 2.0**26


class Party:
    """The public parameters, and the files through which the parties talk.

    TenSEAL's bindings of SEAL serialise only to files.
    """

    def __init__(self, mailbox: Path) -> None:
        parameters = sealapi.EncryptionParameters(sealapi.SCHEME_TYPE.CKKS)
        parameters.set_poly_modulus_degree(DEGREE)
        parameters.set_coeff_modulus(sealapi.CoeffModulus.Create(DEGREE, [PRIME_BITS]))

        self.context = sealapi.SEALContext(parameters, True, sealapi.SEC_LEVEL_TYPE.TC128)
        self.encoder = sealapi.CKKSEncoder(self.context)
        self.mailbox = mailbox

    def encode(self, values: float | list[float], scale: float) -> Any:
        """Return the plaintext of a vector, or of one value in all slots."""
        plaintext = sealapi.Plaintext()
        self.encoder.encode(values, scale, plaintext)
        return plaintext

    def send(self, name: str, ciphertext: Any) -> None:
        """Serialise a ciphertext for the other party."""
        ciphertext.save(str(self.mailbox / name))

    def receive(self, name: str) -> Any:
        """Parse a ciphertext of the other party."""
        ciphertext = sealapi.Ciphertext()
        ciphertext.load(self.context, str(self.mailbox / name))
        return ciphertext


class Buyer(Party):
    """The owner of the rows and the secret key."""

    def __init__(self, mailbox: Path) -> None:
        super().__init__(mailbox)
        key = sealapi.KeyGenerator(self.context).secret_key()
        self.encryptor = sealapi.Encryptor(self.context, key)
        self.decryptor = sealapi.Decryptor(self.context, key)

    def ask(self, block: Any) -> None:
        """Send the columns of a block, each with a seed in place of its second half."""
        for i, column in enumerate(block.T):
            plaintext = self.encode(column.tolist(), VALUE_SCALE)
            self.send(f"column{i}", self.encryptor.encrypt_symmetric(plaintext))

    def open(self, rows: int) -> list[float]:
        """Return the logits of the first rows of a block."""
        plaintext = sealapi.Plaintext()
        self.decryptor.decrypt(self.receive("logits"), plaintext)
        return list(self.encoder.decode_double(plaintext)[:rows])


class Vendor(Party):
    """The owner of the model."""

    def __init__(self, mailbox: Path, weights: list[float], intercept: float) -> None:
        super().__init__(mailbox)
        self.evaluator = sealapi.Evaluator(self.context)
        self.intercept = self.encode(intercept, VALUE_SCALE * WEIGHT_SCALE)

        # SEAL refuses to multiply by a plaintext that rounds to zero.
        self.weights = {
            f"column{i}": self.encode(weight, WEIGHT_SCALE)
            for i, weight in enumerate(weights)
            if abs(weight) * WEIGHT_SCALE >= 1
        }

    def answer(self) -> None:
        """Send the logits of the block whose columns have arrived."""
        products = []
        for name, weight in self.weights.items():
            products.append(self.receive(name))
            self.evaluator.multiply_plain_inplace(products[-1], weight)

        logits = sealapi.Ciphertext()
        self.evaluator.add_many(products, logits)
        self.evaluator.add_plain_inplace(logits, self.intercept)
        self.send("logits", logits)


def main(model: str, source: str, output: str) -> None:
    """Score the table. The buyer is charged for all CPU time outside the vendor."""
    with tempfile.TemporaryDirectory() as directory:
        mailbox, start = Path(directory), time.process_time()
        vendor = Vendor(mailbox, **json.loads(Path(model).read_text()))
        vendor_seconds = time.process_time() - start

        buyer = Buyer(mailbox)
        rows = np.loadtxt(source, delimiter=",", skiprows=1, ndmin=2)
        logits: list[float] = []
        traffic = 0
        for first in range(0, len(rows), BLOCK_ROWS):
            block = rows[first : first + BLOCK_ROWS]
            buyer.ask(block)

            before = time.process_time()
            vendor.answer()
            vendor_seconds += time.process_time() - before

            logits += buyer.open(len(block))
            traffic += sum(file.stat().st_size for file in mailbox.iterdir())

        np.savetxt(output, 1 / (1 + np.exp(-np.array(logits))), fmt="%.9g")
        buyer_seconds = time.process_time() - start - vendor_seconds

    totals = {"client_s": buyer_seconds, "node_s": vendor_seconds, "bytes": traffic}
    costs = {key: total / len(rows) for key, total in totals.items()}
    print(json.dumps({"version": version("tenseal"), **costs}))


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
