"""A second client of garbled rows, which checks docs/FORMATS.md against the stored vectors.

It follows the section "Garbled rows" and shares no code with the Go client. It does not run in
constant time, so it must not be used with real rows.
"""

import base64
import hashlib
import hmac
import json
import struct
import unittest
from pathlib import Path
from typing import Any

SAMPLE = Path(__file__).resolve().parents[3] / "internal/seal/garble/testdata/row-v1.json"
VECTORS = SAMPLE.with_name("vectors-v1.json")


def integer(data):
    """Read bytes as a little-endian integer."""
    return int.from_bytes(data, "little")


def blocks(data):
    """Split bytes into blocks."""
    return [integer(data[i : i + 16]) for i in range(0, len(data), 16)]


def divide_up(a, b):
    """Return a / b, rounded up."""
    return (a + b - 1) // b


# AES, as in FIPS 197.


def xtime(byte):
    """Multiply by x in the field of AES."""
    return (byte << 1) ^ (0x11B if byte & 0x80 else 0)


def make_sbox():
    """Invert each byte as a power of the generator x + 1, and apply the affine map."""
    powers = [1]
    for _ in range(254):
        powers.append(powers[-1] ^ xtime(powers[-1]))

    sbox = [0x63] * 256
    for exponent, byte in enumerate(powers):
        inverse = powers[-exponent]
        for shift in range(5):
            sbox[byte] ^= (inverse << shift | inverse >> (8 - shift)) & 0xFF
    return sbox


SBOX = make_sbox()


def round_table(position, mix_columns):
    """Tabulate the contribution of the byte at a position to the result of a round."""
    column, row = divmod(position, 4)
    shifted = (column - row) % 4

    table = []
    for s in SBOX:
        word = [xtime(s), s, s, xtime(s) ^ s] if mix_columns else [s, 0, 0, 0]
        table.append(integer(word[-row:] + word[:-row]) << (32 * shifted))
    return table


ROUND = [round_table(i, mix_columns=True) for i in range(16)]
LAST_ROUND = [round_table(i, mix_columns=False) for i in range(16)]


class AES:
    """AES encryption of blocks that are read as little-endian integers."""

    def __init__(self, key):
        """Expand a key of 16 or 32 bytes."""
        n = len(key) // 4
        words = [key[4 * i : 4 * i + 4] for i in range(n)]
        constant = 1
        for i in range(n, 4 * (n + 7)):
            word = words[-1]
            if i % n == 0:
                word = [SBOX[b] for b in word[1:] + word[:1]]
                word[0] ^= constant
                constant = xtime(constant)
            elif n == 8 and i % n == 4:
                word = [SBOX[b] for b in word]
            words.append(bytes(a ^ b for a, b in zip(words[-n], word, strict=True)))

        self.first_key, *keys = blocks(b"".join(words))
        self.rounds = [(ROUND, k) for k in keys[:-1]] + [(LAST_ROUND, keys[-1])]

    def encrypt(self, block):
        """Encrypt one block."""
        block ^= self.first_key
        for tables, key in self.rounds:
            state = block.to_bytes(16, "little")
            block = key
            for position, byte in enumerate(state):
                block ^= tables[position][byte]
        return block


# The curve edwards25519 of RFC 8032, in affine coordinates.

P = 2**255 - 19
D = -121665 * pow(121666, -1, P) % P
ORDER = 2**252 + 27742317777372353535851937790883648493


def add(a, b):
    """Add two points."""
    x1, y1 = a
    x2, y2 = b
    t = D * x1 * x2 * y1 * y2 % P
    x = (x1 * y2 + x2 * y1) * pow(1 + t, -1, P)
    y = (y1 * y2 + x1 * x2) * pow(1 - t, -1, P)
    return x % P, y % P


def multiply(scalar, point):
    """Multiply a point by doubling and adding."""
    result = (0, 1)
    for bit in f"{scalar:b}":
        result = add(result, result)
        if bit == "1":
            result = add(result, point)
    return result


def encode_point(point):
    """Return the canonical encoding of a point."""
    x, y = point
    return (y | (x & 1) << 255).to_bytes(32, "little")


def decode_point(data):
    """Return the encoded point, or None if it is not on the curve."""
    sign, y = divmod(integer(data), 2**255)
    square = (y * y - 1) * pow(D * y * y + 1, -1, P) % P
    root = pow(square, (P + 3) // 8, P)
    for x in (root, root * pow(2, (P - 1) // 4, P) % P):
        if x * x % P == square:
            return (x if x & 1 == sign else -x % P), y % P
    return None


G = decode_point((4 * pow(5, -1, P) % P).to_bytes(32, "little"))


# The client.

BLOCKS_MAX = 64 * 2**20 // 16


def sha256(data):
    """Return the SHA-256 digest as bytes."""
    return hashlib.sha256(data).digest()


def parse_digest(text):
    """Decode a digest or a seed of the sample."""
    return bytes.fromhex(text.removeprefix("sha256:"))


def labelled_digest(label, *parts):
    """Hash the label and the parts, each prefixed with its length."""
    return sha256(b"".join(struct.pack("<Q", len(part)) + part for part in (label, *parts)))


def derive(key, purpose, data):
    """Derive 32 bytes from a key for one purpose."""
    return hmac.digest(key, b"cerberus garble v1 " + purpose + b"\n" + data, "sha256")


def stream(seed, length):
    """Return length bytes of the AES-256-CTR key stream, in whole blocks."""
    aes = AES(seed)
    counters = (integer(i.to_bytes(16, "big")) for i in range(length // 16))
    return b"".join(aes.encrypt(counter).to_bytes(16, "little") for counter in counters)


def colour(block):
    """Return the point-and-permute bit of a label."""
    return block & 1


def switches(stride, width):
    """List the pairs of wires that a layer connects."""
    return [(i, i + stride) for i in range(width - stride) if i & stride == 0]


class Offer:
    """The public parameters of a model, and the layout that follows from them."""

    def __init__(self, fields):
        """Read the offer from the fields of a sample, or raise ValueError."""
        self.module = parse_digest(fields["module"])
        self.columns = [(column["bits"], 4 ** column["weight"]) for column in fields["columns"]]
        self.outputs = fields["outputs"]
        self.answer_bits = fields["answer_bits"]
        self.wires = fields["wires"]
        self.nodes = fields["nodes"]
        self.steps = fields["steps"]

        comparators = sum(n for _, n in self.columns)
        if not (1 <= self.outputs <= 16 and 8 <= self.answer_bits <= 16):
            raise ValueError("the offer's outputs are out of range")
        if self.wires < max(2, comparators) or not 1 <= self.steps <= min(self.nodes, self.wires):
            raise ValueError("no forest has the offer's sizes")
        # The networks have more switches than wires, so this bounds them before they are listed.
        if self.wires > BLOCKS_MAX:
            raise ValueError("an answer would exceed 64 MiB")

        self.digits = divide_up(sum(bits for bits, _ in self.columns), 4)
        self.depth = (self.wires - 1).bit_length()
        self.edge_blocks = divide_up(6 + self.outputs, 4)

        strides = [2**i for i in range(self.depth)]
        self.copy = []
        for stride in reversed(strides):
            self.copy += switches(stride, divide_up(self.wires, 2 * stride) * 2 * stride)
        self.shuffle = []
        for stride in strides[:-1] + strides[::-1]:
            self.shuffle += switches(stride, self.wires)

        comparisons = sum(2 * bits * (n + 1) + n for bits, n in self.columns)
        self.first_gate = 5 + 64 * self.digits
        self.first_edge = self.first_gate + comparisons + len(self.copy) + len(self.shuffle)
        self.answer_blocks = self.first_edge + (1 + 2 * self.nodes) * self.edge_blocks
        if self.answer_blocks > BLOCKS_MAX:
            raise ValueError("an answer would exceed 64 MiB")


class Question:
    """The points that a client sends for a row, and the secrets that it keeps."""

    def __init__(self, offer, keys, seed):
        """Build the question for the row with these keys."""
        row = 0
        offset = 0
        for key, (bits, _) in zip(keys, offer.columns, strict=True):
            row |= key << offset
            offset += bits
        self.digits = bytes((row >> 4 * i) & 15 for i in range(offer.digits))

        h = derive(offer.module, b"generator", b"")
        while decode_point(h) is None:
            h = sha256(h)
        generator = multiply(8, decode_point(h))

        random = stream(derive(seed, b"question", offer.module + self.digits), 64 * offer.digits)
        self.scalars = [integer(random[64 * i : 64 * i + 64]) % ORDER for i in range(offer.digits)]
        self.points = [
            encode_point(add(multiply(a, G), multiply(v, generator)))
            for a, v in zip(self.scalars, self.digits, strict=True)
        ]


class Evaluator:
    """The state of one evaluation of an answer."""

    def __init__(self, offer, answer):
        """Check the answer's length and its point, and read its header."""
        if len(answer) != 16 * offer.answer_blocks:
            raise ValueError("the answer has the wrong length")
        if decode_point(answer[48:80]) is None:
            raise ValueError("the answer's point is not on the curve")

        self.offer = offer
        self.table = blocks(answer)
        self.aes = AES(answer[32:48])
        self.point = answer[48:80]
        self.position = offer.first_gate

    def open(self, question):
        """Return the row's scores, or raise ValueError."""
        labels = self.transfer(question)
        results = self.comparisons(labels)
        wires = self.copy_and_shuffle(results)
        return [self.score(total) for total in self.walk(wires)]

    def transfer(self, question):
        """Decrypt a label for each of the row's bits."""
        point = decode_point(self.point)
        labels = []
        for i, digit in enumerate(question.digits):
            entry = 16 * i + digit
            shared = encode_point(multiply(question.scalars[i], multiply(8, point)))
            message = self.point + question.points[i] + shared + struct.pack("<Q", entry)
            pad = blocks(hashlib.sha512(message).digest())
            labels += [self.table[5 + 4 * entry + j] ^ pad[j] for j in range(4)]
        return labels

    def hash(self, x, tweak):
        """Compute the tweakable hash H."""
        encrypted = self.aes.encrypt(x)
        return self.aes.encrypt(encrypted ^ tweak) ^ encrypted

    def gate(self, x):
        """Evaluate the next gate."""
        y = self.hash(x, self.position) ^ (colour(x) * self.table[self.position])
        self.position += 1
        return y

    def compare(self, key, n):
        """Evaluate a batch of n comparators on the labels of a key."""
        carry = [0] * n
        for k in key:
            first = [self.gate(c) for c in carry]
            second = [self.gate(k ^ c) for c in carry]
            carry = [k ^ first[i] ^ second[i] ^ (colour(c) * (k ^ c)) for i, c in enumerate(carry)]
        return carry

    def comparisons(self, labels):
        """Return the output label of every comparator."""
        results = []
        for bits, comparators in self.offer.columns:
            key = labels[:bits]
            labels = labels[bits:]

            present = self.compare(key, 1)[0]
            n = min(256, comparators)
            for _ in range(comparators // n):
                above = self.compare(key, n)
                results += [label ^ self.gate(present) for label in above]
        return results

    def route(self, wires, network):
        """Apply the switches of a network to the wires, in place."""
        for i, j in network:
            difference = self.gate(wires[i] ^ wires[j])
            wires[i] ^= difference
            wires[j] ^= difference

    def copy_and_shuffle(self, results):
        """Distribute the comparators' labels over the wires."""
        wires = results + [0] * (2**self.offer.depth - len(results))
        for i in reversed(range(1, len(results))):
            wires[i] ^= wires[i - 1]
        self.route(wires, self.offer.copy)

        for i in range(1, self.offer.wires):
            wires[i] ^= wires[i - 1]
        self.route(wires, self.offer.shuffle)
        return wires

    def parse_edge(self, edge):
        """Return an edge's key, slot, wire and values."""
        data = b"".join(block.to_bytes(16, "little") for block in edge[1:])
        slot, wire, *values = struct.unpack_from(f"<{2 + self.offer.outputs}I", data)
        return edge[0], slot, wire, values

    def walk(self, wires):
        """Follow the edges, and return the sum for each output."""
        size = self.offer.edge_blocks
        key, slot, wire, sums = self.parse_edge(self.table[self.position : self.position + size])

        for _ in range(self.offer.steps):
            x = wires[wire if wire < self.offer.wires else 0]
            slot = slot if slot < self.offer.nodes else 0
            q = self.position + (1 + 2 * slot + colour(x)) * size
            edge = [self.table[q + j] ^ self.hash(key ^ x, q + j) for j in range(size)]
            key, slot, wire, values = self.parse_edge(edge)
            sums = [(a + b) % 2**32 for a, b in zip(sums, values, strict=True)]

        if key != 0:
            raise ValueError("the answer is damaged")
        return sums

    def score(self, total):
        """Convert an unsigned sum to a score."""
        signed = total - 2**32 if total >= 2**31 else total
        spread = 2 ** (29 - self.offer.answer_bits)
        grain = spread // 8
        rounded = (signed - spread // 2 + grain // 2) // grain * grain
        return min(max(rounded / 2**28, -1), 1)


def statement(seal: bytes, question: Question, answer: bytes) -> bytes:
    """Return the digest that members sign for an answer."""
    asked = labelled_digest(b"cerberus garbled question v1", b"".join(question.points))
    return labelled_digest(b"cerberus garbled answer v1", seal, asked, sha256(answer))


def receive(fields: dict[str, Any], answer: bytes) -> tuple[str, list[float] | None]:
    """Take a client's steps for a sample, and return their outcome and any scores."""
    failure = "invalid offer"
    try:
        offer = Offer(fields)

        failure = "invalid answer"
        evaluator = Evaluator(offer, answer)

        question = Question(offer, fields["keys"], parse_digest(fields["seed"]))
        signed = parse_digest(fields["statement"])
        if statement(parse_digest(fields["seal"]), question, answer) != signed:
            return "wrong statement", None

        failure = "damaged"
        return "success", evaluator.open(question)
    except ValueError:
        return failure, None


class GarbledVectorsTest(unittest.TestCase):
    """The documented client has the outcome of each public vector, as the Go client must."""

    def test_vectors(self) -> None:
        """Each change to the valid row fails at the stated check, or gives the stated scores."""
        file = json.loads(VECTORS.read_bytes())
        self.assertEqual(len({vector["expect"] for vector in file["vectors"]}), 5)

        for vector in file["vectors"]:
            fields = file["base"] | vector.get("replace", {})
            answer = bytearray(base64.b64decode(fields["answer"]))
            for flip in vector.get("flip", []):
                for offset, mask in enumerate(bytes.fromhex(flip["hex"]), flip["offset"]):
                    answer[offset] ^= mask
            length = len(answer) + vector.get("grow", 0)

            scores = fields["scores"] if vector["expect"] == "success" else None
            with self.subTest(vector["name"]):
                got = receive(fields, bytes(answer[:length].ljust(length, b"\0")))
                self.assertEqual(got, (vector["expect"], scores))


class GarbledFormatTest(unittest.TestCase):
    """The documented client agrees with the sample of version 1."""

    @classmethod
    def setUpClass(cls):
        """Load the sample and build its question once."""
        cls.sample = json.loads(SAMPLE.read_bytes())
        cls.offer = Offer(cls.sample)
        cls.question = Question(cls.offer, cls.sample["keys"], parse_digest(cls.sample["seed"]))
        cls.answer = base64.b64decode(cls.sample["answer"])

    def open(self, answer):
        """Evaluate an answer to the sample's question."""
        return Evaluator(self.offer, answer).open(self.question)

    def test_aes_matches_fips_197(self):
        """Both key sizes give the ciphertexts of appendix C."""
        plaintext = integer(bytes.fromhex("00112233445566778899aabbccddeeff"))
        vectors = {16: "69c4e0d86a7b0430d8cdb78070b4c55a", 32: "8ea2b7ca516745bfeafc49904b496089"}
        for length, want in vectors.items():
            got = AES(bytes(range(length))).encrypt(plaintext)
            self.assertEqual(got.to_bytes(16, "little").hex(), want)

    def test_question(self):
        """The keys and the seed give the stored question."""
        self.assertEqual(b"".join(self.question.points), base64.b64decode(self.sample["question"]))

    def test_scores(self):
        """The stored answer opens to exactly the stored scores."""
        self.assertEqual(self.open(self.answer), self.sample["scores"])

    def test_statement(self):
        """The digests of the question and the answer give the stored statement."""
        got = statement(parse_digest(self.sample["seal"]), self.question, self.answer)
        self.assertEqual(got, parse_digest(self.sample["statement"]))


if __name__ == "__main__":
    unittest.main()
