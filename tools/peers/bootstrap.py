"""Time OpenFHE's bootstrapping for `make bench-peers`.

Usage: bootstrap.py RUNS

Standard input is a JSON list with a value for each slot. The reply is an outcome of bootstrap.go.
"""

import json
import sys
import time
from importlib import metadata
from typing import Any

import openfhe

SECURE_DEGREE = 1 << 16
# The levels of CoeffsToSlots and SlotsToCoeffs.
BUDGET = [3, 3]
# The main secret has weight 192. These keep the modulus within the 1,553 bits that Lattigo's sets
# have at that weight; OpenFHE's own check assumes a dense secret.
DEPTH, SCALE_BITS, DIGITS = 20, 56, 4
SPECIAL_BITS = 60


def new_context(degree: int) -> Any:
    """Return a context without keys. Smaller degrees than SECURE_DEGREE are insecure."""
    p = openfhe.CCParamsCKKSRNS()
    p.SetSecurityLevel(openfhe.HEStd_128_classic)
    if degree < SECURE_DEGREE:
        p.SetSecurityLevel(openfhe.HEStd_NotSet)
    p.SetRingDim(degree)
    p.SetSecretKeyDist(openfhe.SPARSE_ENCAPSULATED)
    p.SetMultiplicativeDepth(DEPTH)
    p.SetFirstModSize(60)
    p.SetScalingModSize(SCALE_BITS)
    p.SetScalingTechnique(openfhe.FLEXIBLEAUTO)
    p.SetNumLargeDigits(DIGITS)
    cc = openfhe.GenCryptoContext(p)
    for feature in ("PKE", "KEYSWITCH", "LEVELEDSHE", "ADVANCEDSHE", "FHE"):
        cc.Enable(getattr(openfhe, feature))
    return cc


def measure(values: list[float], runs: int) -> dict[str, Any]:
    """Generate keys and bootstrap the values."""
    slots = len(values)
    cc = new_context(2 * slots)
    # With SlotsToCoeffs first, real values need only one modular reduction.
    cc.EvalBootstrapSetup(BUDGET, slots=slots, BTSlotsEncoding=True)
    secret = cc.KeyGen().secretKey
    cc.EvalMultKeyGen(secret)
    cc.EvalBootstrapKeyGen(secret, slots)
    # OpenFHE's level counts the limbs that are gone. SlotsToCoeffs must leave two.
    level = DEPTH - BUDGET[1] - 1
    x = cc.Encrypt(secret, cc.MakeCKKSPackedPlaintext(values, 1, level))
    seconds = []
    for _ in range(runs):
        start = time.process_time()
        y = cc.EvalBootstrap(x)
        seconds.append(time.process_time() - start)

    # Serializing all keys would double the memory. They have the size of the relinearization key,
    # which takes the place of the small key to the sparse secret in this count.
    tag, limb_bytes = secret.GetKeyTag(), 8 * cc.GetRingDimension()
    keys = len(cc.GetExistingEvalAutomorphismKeyIndices(tag))
    key_bytes = len(openfhe.Serialize(cc.GetEvalMultKeyVector(tag)[0], openfhe.BINARY))
    special = key_bytes // (2 * DIGITS * limb_bytes) - DEPTH - 1
    return {
        "library": "OpenFHE " + ".".join(metadata.version("openfhe").split(".")[:3]),
        "modulus_bits": cc.GetElementParams().GetModulus().bit_length() + SPECIAL_BITS * special,
        "cpu_seconds": seconds,
        "levels": level - y.GetLevel() - (y.GetNoiseScaleDeg() - 1),
        "scale_bits": SCALE_BITS,
        "key_bytes": keys * key_bytes,
        "values": cc.Decrypt(y, secret).GetRealPackedValue(),
    }


if __name__ == "__main__":
    json.dump(measure(json.load(sys.stdin), int(sys.argv[1])), sys.stdout)
