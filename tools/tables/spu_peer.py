"""Measure SecretFlow's SPU for compare.py, which runs this script with that package's interpreter.

usage: spu_peer.py ROWS.npz RESULTS.json

The vendor and the buyer are two processes that run Cheetah over TCP on loopback. Cheetah is SPU's
protocol for two parties without a trusted dealer.
"""

import json
import multiprocessing
import socket
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from importlib.metadata import version
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any, NamedTuple

import jax.numpy as jnp
import numpy as np
import spu
from serving import loopback_bytes
from spu import libspu
from spu.utils import frontend
from xgboost import XGBClassifier

VENDOR, BUYER = 0, 1

# XGBoost's default depth, and the inner nodes of a complete tree.
DEPTH = 6
SPLITS = 2**DEPTH - 1

# Leaves are integers in this unit, so that no product needs a truncation.
LEAF_UNIT = 2.0**-22

# The rows of a call, and the number of calls. The first call of each size is not timed.
CALLS = {1: 30, 10: 3}


class Forest(NamedTuple):
    """Complete binary trees of one depth, whose shapes reveal only that depth and their number.

    The nodes of a tree are in breadth-first order, so node i has the children 2i+1 and 2i+2.
    """

    # selection[c, t, i] is 1 if node i of tree t reads column c.
    selection: Any
    thresholds: Any
    leaves: Any


def ordered(values: Any) -> Any:
    """Map non-negative floats of 32 bits to integers with the same order."""
    floats = np.asarray(values, np.float32)
    if np.signbit(floats).any():
        raise ValueError("a value is negative")
    return floats.view(np.int32)


def read_forest(model: Any) -> Forest:
    """Convert the trees of XGBoost. A leaf above the last level is its own two children."""
    saved = json.loads(model.get_booster().save_raw("json"))
    columns, thresholds, leaves = [], [], []
    for tree in saved["learner"]["gradient_booster"]["model"]["trees"]:
        nodes = [0]
        for i in range(SPLITS):
            children = [tree[side][nodes[i]] for side in ("left_children", "right_children")]
            nodes += [nodes[i] if child < 0 else child for child in children]

        values = np.take(tree["split_conditions"], nodes)
        is_split = np.take(tree["left_children"], nodes) >= 0
        columns.append(np.take(tree["split_indices"], nodes[:SPLITS]))
        thresholds.append(np.where(is_split, values, 0)[:SPLITS])
        leaves.append(values[SPLITS:])

    return Forest(
        selection=np.eye(model.n_features_in_, dtype=np.int32)[:, columns],
        thresholds=ordered(thresholds),
        leaves=np.rint(np.divide(leaves, LEAF_UNIT)).astype(np.int32),
    )


def choose_leaves(rows: Any, forest: Forest) -> Any:
    """Return the value of each tree for each row.

    Every node compares its column with its threshold. Then, from the last level to the root, each
    node takes the value of the child that its comparison has chosen.
    """
    goes_left = jnp.tensordot(rows, forest.selection, 1) < forest.thresholds

    values = forest.leaves
    for level in reversed(range(DEPTH)):
        choices = goes_left[..., 2**level - 1 : 2 ** (level + 1) - 1]
        values = jnp.where(choices, values[..., 0::2], values[..., 1::2])
    return values[..., 0]


def secret_trees(rows: Any, *forest: Any) -> Any:
    """Sum the trees, and hide the whole model from the buyer."""
    return choose_leaves(rows, Forest(*forest)).sum(axis=-1)


def secret_leaves(reached: Any, leaves: Any) -> Any:
    """Sum the trees as SecretFlow's SS-XGB does, for a buyer who knows every split."""
    return reached @ leaves


def reached_leaves(rows: Any, forest: Forest) -> Any:
    """Return 1 for each leaf that a row reaches and 0 for the others, without secrecy."""
    numbers = np.arange(SPLITS + 1)
    chosen = choose_leaves(rows, forest._replace(leaves=numbers))
    reached = np.equal.outer(np.asarray(chosen), numbers)
    return reached.reshape(*rows.shape[:-1], -1).astype(np.int32)


def runtime_config() -> Any:
    """Return the settings of both parties."""
    config = libspu.RuntimeConfig(protocol=libspu.ProtocolKind.CHEETAH, field=libspu.FieldType.FM32)

    # Each input then stays whole with its owner, which halves the traffic.
    config.experimental_enable_colocated_optimization = True
    return config


def run_party(rank: int, addresses: list[str], requests: Connection) -> None:
    """Store the shares of each request, run its program, and reply with the costs and a share."""
    options = libspu.logging.LogOptions()
    options.enable_console_logger = False
    libspu.logging.setup_logging(options)

    description = libspu.link.Desc()
    description.recv_timeout_ms = 120_000
    for i, address in enumerate(addresses):
        description.add_party(str(i), address)
    runtime = spu.Runtime(libspu.link.create_brpc(description, rank), runtime_config())
    requests.send(None)

    while True:
        program, shares = requests.recv()
        for name, share in shares.items():
            runtime.set_var(name, share)

        start = time.process_time()
        runtime.run(program)
        requests.send((time.process_time() - start, runtime.get_var("out")))


@contextmanager
def start_parties() -> Iterator[list[Connection]]:
    """Start both parties, and yield the connections for their requests."""
    with socket.create_server(("127.0.0.1", 0)) as a, socket.create_server(("127.0.0.1", 0)) as b:
        addresses = [f"127.0.0.1:{listener.getsockname()[1]}" for listener in (a, b)]

    context = multiprocessing.get_context("spawn")
    connections, processes = [], []
    try:
        for rank in (VENDOR, BUYER):
            near, far = context.Pipe()
            processes.append(context.Process(target=run_party, args=(rank, addresses, far)))
            processes[-1].start()
            far.close()
            connections.append(near)

        for connection in connections:
            connection.recv()
        yield connections
    finally:
        for process in processes:
            process.kill()


def run_calls(
    function: Callable[..., Any], batches: Any, weights: list[Any]
) -> tuple[Any, list[list[float]]]:
    """Apply a function to each batch on a new connection. Return the sums and each call's costs."""
    names = [f"in{i}" for i in range(1 + len(weights))]
    secret = libspu.Visibility.VIS_SECRET
    arguments = (batches[0], *weights)
    program, _ = frontend.compile(
        frontend.Kind.JAX, function, arguments, {}, names, [secret] * len(names), lambda _: ["out"]
    )

    io = spu.Io(2, runtime_config())
    pending = {
        name: io.make_shares(weight, secret, VENDOR)
        for name, weight in zip(names[1:], weights, strict=True)
    }

    sums, costs = [], []
    with start_parties() as parties:
        for batch in batches:
            pending[names[0]] = io.make_shares(batch, secret, BUYER)
            start, sent = time.monotonic(), loopback_bytes()
            for rank, party in enumerate(parties):
                party.send((program, {name: shares[rank] for name, shares in pending.items()}))
            pending.clear()

            seconds, shares = zip(*(party.recv() for party in parties), strict=True)
            costs.append([*seconds, time.monotonic() - start, loopback_bytes() - sent])
            sums.append(io.reconstruct(list(shares)))
    return np.concatenate(sums) * LEAF_UNIT, costs


def measure(model: Any, table: Any, rows: int, *, public_splits: bool) -> dict[str, Any]:
    """Score calls of so many rows, and return the costs of one row and the largest error."""
    forest = read_forest(model)
    table = table[: rows * (1 + CALLS[rows])]
    inputs = ordered(table).reshape(-1, rows, table.shape[1])
    if public_splits:
        reached = reached_leaves(inputs, forest)
        sums, costs = run_calls(secret_leaves, reached, [forest.leaves.ravel()])
    else:
        sums, costs = run_calls(secret_trees, inputs, list(forest))

    expected = model.predict(table, output_margin=True, base_margin=np.zeros(len(table)))
    means = np.mean(costs[1:], axis=0) / rows
    figures = dict(zip(("node_s", "client_s", "wall_s", "bytes"), means, strict=True))
    figures |= {"first_call_s": costs[0][2], "margin_error_max": np.abs(sums - expected).max()}
    return {"rows": rows} | {key: float(f"{value:.4g}") for key, value in figures.items()}


def main(source: str, output: str) -> None:
    """Train default XGBoost on the rows in source, and write the results."""
    x, y, rest = np.load(source).values()
    model = XGBClassifier(n_jobs=1, random_state=3).fit(x, y)

    results: dict[str, Any] = {"version": version("spu")}
    for name, public in (("secret trees", False), ("public splits", True)):
        results[name] = [measure(model, rest, rows, public_splits=public) for rows in CALLS]
        print(name, *results[name], sep="\n", flush=True)
    Path(output).write_text(json.dumps(results))


if __name__ == "__main__":
    main(*sys.argv[1:])
