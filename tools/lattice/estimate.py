"""Run the lattice estimator on the instances that `go run ./tools/lattice` writes to its input.

The argument is a checkout of github.com/malb/lattice-estimator. The output is the table of
docs/security/checks.md, and the exit status is 1 if an instance falls short of its claim.
"""

import importlib
import json
import math
import sys
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

# The estimator searches block sizes only up to 512 bits of security, which blinding exceeds.
LARGE_BLOCK_SIZE = 8000


@dataclass(frozen=True)
class Instance:
    """An instance of LWE, as main.go describes it."""

    name: str
    dimension: int
    modulus: int
    weight: int
    deviation: float
    claim: int

    def dominates(self, other: "Instance") -> bool:
        """Report whether the other instance meets its claim if this one does."""
        return (
            self.weight == other.weight
            and self.dimension <= other.dimension
            and self.modulus >= other.modulus
            and self.deviation <= other.deviation
            and self.claim >= other.claim
        )


def import_estimator(checkout: Path) -> Any:
    """Import the estimator, on SageMath or on the parts of it that pip installs as passagemath."""
    try:
        importlib.import_module("sage.all")
    except ModuleNotFoundError:
        sage = importlib.import_module("sage.all__sagemath_symbolics")
        vars(sage).setdefault("line", None)  # It is imported, but only plots use it.
        sys.modules["sage.all"] = sage

    sys.path.insert(0, str(checkout))
    return importlib.import_module("estimator")


def attacks_on(estimator: Any, instance: Instance) -> dict[str, Callable[[Any], Any]]:
    """Choose the attacks whose search ends within minutes for an instance."""
    lwe = estimator.LWE
    if instance.claim >= 512:
        # The dual attacks overflow a float at the largest of these block sizes.
        return {"primal uSVP": lwe.primal_usvp}
    if instance.weight:
        mitm = partial(estimator.lwe_dual.dual_hybrid, mitm_optimization=True)
        return {"primal uSVP": lwe.primal_usvp, "dual hybrid, meet in the middle": mitm}
    return {
        "primal uSVP": lwe.primal_usvp,
        "primal BDD": lwe.primal_bdd,
        "dual hybrid": lwe.dual_hybrid,
    }


def estimate(estimator: Any, instance: Instance) -> tuple[float, str]:
    """Return the bits of security against the cheapest attack, and its name."""
    block_size = LARGE_BLOCK_SIZE if instance.claim >= 512 else estimator.conf.max_beta
    estimator.lwe_primal.max_beta_global = block_size

    secret = estimator.ND.Uniform(-1, 1)
    if instance.weight:
        ones = instance.weight // 2
        secret = estimator.ND.SparseTernary(ones, instance.weight - ones, instance.dimension)
    error = estimator.ND.DiscreteGaussian(instance.deviation)
    parameters = estimator.LWE.Parameters(instance.dimension, instance.modulus, secret, error)

    costs = []
    for name, attack in attacks_on(estimator, instance).items():
        cost = attack(parameters)
        # Sage's logarithm also takes costs that are too large for a float.
        bits = float(sys.modules["sage.all"].log(cost["rop"], 2))
        print(f"{instance.name}: {name}: {bits:.2f} bits, β = {cost.get('beta')}", file=sys.stderr)
        if math.isfinite(bits):
            costs.append((bits, name))

    if not costs:
        sys.exit(f"estimate.py: the estimator found no attack on {instance.name}, so no bound")
    return min(costs)


def main() -> None:
    """Estimate each instance that no other dominates, and print the table."""
    if len(sys.argv) != 2 or not Path(sys.argv[1], "estimator", "lwe.py").is_file():
        sys.exit("estimate.py: name a checkout of github.com/malb/lattice-estimator")
    instances = [Instance(**fields) for fields in json.load(sys.stdin)]
    estimator = import_estimator(Path(sys.argv[1]))

    # In this order, an instance comes after all that dominate it.
    estimates: dict[Instance, tuple[float, str]] = {}
    for instance in sorted(
        instances, key=lambda i: (i.dimension, -i.modulus, i.deviation, -i.claim)
    ):
        if not any(weaker.dominates(instance) for weaker in estimates):
            estimates[instance] = estimate(estimator, instance)

    print("| instance | dimension | bits of the modulus | claim | estimate | cheapest attack |")
    print("| --- | ---: | ---: | ---: | ---: | --- |")
    for instance in instances:
        bound = max((i for i in estimates if i.dominates(instance)), key=estimates.__getitem__)
        bits, attack = estimates[bound]
        result = (
            f"{bits:.1f} | {attack}" if bound == instance else f"≥ {bits:.1f} | see {bound.name}"
        )
        sizes = f"{instance.dimension} | {instance.modulus.bit_length()} | {instance.claim}"
        print(f"| {instance.name} | {sizes} | {result} |")

    short = [i.name for i, (bits, _) in estimates.items() if bits < i.claim]
    if short:
        sys.exit(f"estimate.py: these fall short of their claims: {'; '.join(short)}")


if __name__ == "__main__":
    main()
