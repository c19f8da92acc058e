"""The Python side of `cerberus bench clients`: PROGRAM NODE HOME, then a call on each line."""

import json
import sys
import time

import cerberus_host
import pandas

program, node, home = sys.argv[1:]
with cerberus_host.Client(node, home=home, program=program, attest="none") as shared:
    for line in sys.stdin:
        call = json.loads(line)
        if call["do"] == "ask":
            start = time.perf_counter_ns()
            answer = shared.ask(call["name"], call["request"])
            reply = {"ns": time.perf_counter_ns() - start, "result": dict(answer.raw)}
        else:
            start = time.perf_counter_ns()
            # A new client and a file, as the command has.
            with cerberus_host.Client(node, home=home, program=program, attest="none") as client:
                model = client.model(call["name"], exam="heart")
                labels = model.predict(pandas.read_csv(call["file"]))
            reply = {"ns": time.perf_counter_ns() - start, "labels": list(labels)}
        print(json.dumps(reply), flush=True)
