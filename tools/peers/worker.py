"""Time CKKS operations of OpenFHE or SEAL for `make bench-peers`.

Usage: worker.py openfhe|seal

Each line of standard input is a JSON request, and gets one line of JSON in reply. The Go side,
peers_process.go in the parent directory, chooses the settings and checks the decrypted values.
"""

import json
import math
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from importlib import metadata
from typing import Any, Protocol

# OpenFHE's special primes have a fixed width.
OPENFHE_SPECIAL_BITS = 60
# Few digits are fastest. The larger rings need 8 or 9 to stay within the security bound.
OPENFHE_DIGITS = (1, 2, 3, 4, 8, 9)


@dataclass
class Problem:
    """Our parameter set and the two vectors to encrypt."""

    log_n: int
    q: list[int]
    p: list[int]
    scale_bits: int
    x: list[float]
    y: list[float]


@dataclass
class Call:
    """One way to do an operation. Only run is timed; it returns the result, or None if in place."""

    run: Callable[[Any], Any]
    operand: Callable[[], Any]


class Context(Protocol):
    """Keys and operands under one setting."""

    limbs: int
    special: int
    modulus_bits: int
    # The calls of each operation, the usual one first.
    calls: dict[str, dict[str, Call]]
    # A call through the binding that does no arithmetic.
    idle: Call

    def decrypt(self, ciphertext: Any) -> list[float]:
        """Return the values of all slots."""


class OpenFHE:
    """OpenFHE with the same number and widths of ciphertext primes; it picks the primes itself."""

    @staticmethod
    def version() -> str:
        """Return the library's version, without the wheel's suffix."""
        return ".".join(metadata.version("openfhe").split(".")[:3])

    @staticmethod
    def settings(problem: Problem) -> list[str]:
        """List the settings to try. FLEXIBLEAUTOEXT is absent because it adds a limb."""
        limbs = len(problem.q)
        # OpenFHE rejects a number of digits that leaves the last one empty.
        digits = [d for d in OPENFHE_DIGITS if math.ceil(limbs / d) * (d - 1) < limbs]
        return [
            *(f"FIXEDMANUAL HYBRID {d}" for d in digits),
            "FIXEDMANUAL BV 0",
            "FIXEDAUTO HYBRID 2",
            "FLEXIBLEAUTO HYBRID 2",
        ]

    def __init__(self, problem: Problem, setting: str) -> None:
        import openfhe

        scaling, switching, digits = setting.split()
        degree = 1 << problem.log_n
        parameters = openfhe.CCParamsCKKSRNS()
        parameters.SetSecurityLevel(openfhe.HEStd_NotSet)  # or it would enlarge the ring
        parameters.SetRingDim(degree)
        parameters.SetMultiplicativeDepth(len(problem.q) - 1)
        parameters.SetFirstModSize(problem.q[0].bit_length())
        parameters.SetScalingModSize(problem.scale_bits)
        parameters.SetScalingTechnique(getattr(openfhe, scaling))
        parameters.SetKeySwitchTechnique(getattr(openfhe, switching))
        if switching == "HYBRID":
            parameters.SetNumLargeDigits(int(digits))
        else:
            parameters.SetDigitSize(int(digits))
        self.context = cc = openfhe.GenCryptoContext(parameters)
        for feature in (openfhe.PKE, openfhe.KEYSWITCH, openfhe.LEVELEDSHE):
            cc.Enable(feature)
        self.secret = cc.KeyGen().secretKey
        cc.EvalMultKeyGen(self.secret)
        cc.EvalRotateKeyGen(self.secret, [1])
        x, y = (
            cc.Encrypt(self.secret, cc.MakeCKKSPackedPlaintext(v)) for v in (problem.x, problem.y)
        )

        def limbs(ciphertext: Any) -> int:
            # The binding does not expose the primes of a ciphertext, but its size counts them.
            return len(openfhe.Serialize(ciphertext, openfhe.BINARY)) // (2 * 8 * degree)

        self.limbs = limbs(x)
        self.special = limbs(cc.KeySwitchExt(x, True)) - self.limbs if switching == "HYBRID" else 0
        self.modulus_bits = round(math.log2(cc.GetModulus())) + OPENFHE_SPECIAL_BITS * self.special
        self.idle = Call(lambda c: c.GetLevel(), lambda: x)
        self.calls = self.list_calls(x, y, scaling == "FIXEDMANUAL")

    def list_calls(self, x: Any, y: Any, manual: bool) -> dict[str, dict[str, Call]]:
        """Return the calls. Under automatic scaling Rescale does nothing, so it is left out."""
        cc = self.context
        order = cc.GetCyclotomicOrder()

        def two_steps(c: Any) -> Any:
            product = cc.EvalMultNoRelin(c, y)
            cc.RelinearizeInPlace(product)
            return product

        def hoisted(c: Any) -> Any:
            return cc.EvalFastRotation(c, 1, order, cc.EvalFastRotationPrecompute(c))

        # EvalMultMutableInPlace is absent: through the binding, it does not deliver the product.
        calls = {
            "MulRelin": {
                "EvalMult": Call(lambda c: cc.EvalMult(c, y), lambda: x),
                "EvalMultMutable": Call(lambda c: cc.EvalMultMutable(c, y), x.Clone),
                "EvalMultNoRelin, RelinearizeInPlace": Call(two_steps, lambda: x),
            },
            "Rotate": {
                "EvalRotate": Call(lambda c: cc.EvalRotate(c, 1), lambda: x),
                "EvalFastRotationPrecompute, EvalFastRotation": Call(hoisted, lambda: x),
            },
        }
        if manual:
            product = cc.EvalMult(x, y)
            calls["Rescale"] = {
                "RescaleInPlace": Call(cc.RescaleInPlace, product.Clone),
                "Rescale": Call(cc.Rescale, lambda: product),
            }
        return calls

    def decrypt(self, ciphertext: Any) -> list[float]:
        """Return the values of all slots."""
        return list(self.context.Decrypt(ciphertext, self.secret).GetRealPackedValue())


class SEAL:
    """SEAL with our primes. It always has one special prime and one digit per limb."""

    @staticmethod
    def version() -> str:
        """Return the version of the SEAL inside TenSEAL."""
        from tenseal import sealapi

        header = sealapi.Serialization.SEALHeader()
        return f"{header.version_major}.{header.version_minor}"

    @staticmethod
    def settings(_: Problem) -> list[str]:
        """List the only setting."""
        return ["one digit per limb"]

    def __init__(self, problem: Problem, _: str) -> None:
        from tenseal import sealapi

        self.api = sealapi
        primes = [*problem.q, problem.p[0]]
        parameters = sealapi.EncryptionParameters(sealapi.SCHEME_TYPE.CKKS)
        parameters.set_poly_modulus_degree(1 << problem.log_n)
        parameters.set_coeff_modulus([sealapi.Modulus(q) for q in primes])
        self.context = context = sealapi.SEALContext(parameters, True, sealapi.SEC_LEVEL_TYPE.TC128)
        generator = sealapi.KeyGenerator(context)
        self.relin, self.galois = sealapi.RelinKeys(), sealapi.GaloisKeys()
        generator.create_relin_keys(self.relin)
        generator.create_galois_keys([3], self.galois)  # the Galois element of a rotation by one
        self.encoder = sealapi.CKKSEncoder(context)
        self.decryptor = sealapi.Decryptor(context, generator.secret_key())
        encryptor = sealapi.Encryptor(context, generator.secret_key())
        x, y = sealapi.Ciphertext(), sealapi.Ciphertext()
        for values, ciphertext in ((problem.x, x), (problem.y, y)):
            plaintext = sealapi.Plaintext()
            self.encoder.encode(values, 2.0**problem.scale_bits, plaintext)
            encryptor.encrypt_symmetric(plaintext, ciphertext)
        self.limbs, self.special = x.coeff_modulus_size(), 1
        self.modulus_bits = math.prod(primes).bit_length()
        self.idle = Call(lambda c: sealapi.is_metadata_valid_for(c, context), lambda: x)
        self.calls = self.list_calls(x, y)

    def list_calls(self, x: Any, y: Any) -> dict[str, dict[str, Call]]:
        """Return the in-place calls. SEAL's other calls copy the operand and then use these."""
        evaluator = self.api.Evaluator(self.context)

        def copy(source: Any) -> Any:
            ciphertext = self.api.Ciphertext()
            evaluator.add_many([source], ciphertext)
            ciphertext.reserve(3)  # room for a product
            return ciphertext

        def multiply(c: Any) -> None:
            evaluator.multiply_inplace(c, y)
            evaluator.relinearize_inplace(c, self.relin)

        def rotate(c: Any) -> None:
            evaluator.rotate_vector_inplace(c, 1, self.galois)

        product = copy(x)
        multiply(product)
        rescale = Call(evaluator.rescale_to_next_inplace, lambda: copy(product))
        return {
            "MulRelin": {"multiply_inplace, relinearize_inplace": Call(multiply, lambda: copy(x))},
            "Rotate": {"rotate_vector_inplace": Call(rotate, lambda: copy(x))},
            "Rescale": {"rescale_to_next_inplace": rescale},
        }

    def decrypt(self, ciphertext: Any) -> list[float]:
        """Return the values of all slots."""
        plaintext = self.api.Plaintext()
        self.decryptor.decrypt(ciphertext, plaintext)
        return list(self.encoder.decode_double(plaintext))


def measure(call: Call, count: int) -> tuple[int, Any]:
    """Return the least CPU time of count calls in nanoseconds, and the last result."""
    times = []
    for _ in range(count):
        result = None  # frees the previous result outside the measurement
        operand = call.operand()
        start = time.process_time_ns()
        result = call.run(operand)
        times.append(time.process_time_ns() - start)
    return min(times), operand if result is None else result


def serve(library: type[OpenFHE] | type[SEAL]) -> None:
    """Answer requests until standard input ends."""
    contexts: dict[str, Context] = {}
    for line in sys.stdin:
        request = json.loads(line)
        reply: dict[str, Any]
        if request["do"] == "open":
            problem = Problem(**request["problem"])
            contexts = {name: library(problem, name) for name in library.settings(problem)}
            settings = [
                {
                    "name": name,
                    "limbs": c.limbs,
                    "special": c.special,
                    "modulus_bits": c.modulus_bits,
                    "calls": {op: list(calls) for op, calls in c.calls.items()},
                }
                for name, c in contexts.items()
            ]
            idle, _ = measure(next(iter(contexts.values())).idle, 1000)
            reply = {"version": library.version(), "settings": settings, "ns": idle}
        else:
            context = contexts[request["setting"]]
            least, result = measure(context.calls[request["op"]][request["call"]], request["count"])
            reply = {"ns": least}
            if request["do"] == "decrypt":
                with suppress(RuntimeError):  # OpenFHE refuses a result that is mostly noise
                    reply["values"] = context.decrypt(result)
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    LIBRARIES: dict[str, type[OpenFHE] | type[SEAL]] = {"openfhe": OpenFHE, "seal": SEAL}
    serve(LIBRARIES[sys.argv[1]])
