"""A client never spends more than its budget, by the cluster's own accounts."""

import json
import pickle
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import cerberus_host as cerberus
from support import JOY, Case, process_of, shared_node


class BudgetTest(Case):
    """A question to sentiment costs 0.05 during these tests."""

    @classmethod
    def setUpClass(cls):
        """Turn prices on."""
        cls.node = node = shared_node()
        brains = json.loads(node.run("brains", "--json"))
        number = next(str(b["brain"]) for b in brains if b["name"] == "sentiment")
        address = json.loads(node.run("role", "whoami", "--json"))["address"]
        node.run("network", "use", "shared")
        node.run("network", "issue", address, "10", "--note=tests")
        node.run("brain", "price", number, "0.05")
        cls.addClassCleanup(node.run, "brain", "price", number, "0")

    def balance(self):
        """Return the units that the cluster has left for the client."""
        return Decimal(json.loads(self.node.run("account", "--json"))["free"])

    def test_budget(self):
        """Neither threads, a killed child nor a copy renew the budget."""
        before, client = self.balance(), self.enterContext(self.node.client(budget=0.15))
        self.assertEqual(client.ask("sentiment", JOY).price, Decimal("0.05"))

        copied = self.enterContext(pickle.loads(pickle.dumps(client)))
        self.assertEqual(copied.budget().left, 0)
        error = self.raises(cerberus.BudgetError, "budget", copied.ask, "sentiment", JOY)
        self.assertIn("copied by fork or pickle has no budget", str(error))

        killed = process_of(client)
        killed.kill()
        killed.wait()
        with ThreadPoolExecutor(6) as pool:
            calls = [pool.submit(client.ask, "sentiment", JOY) for _ in range(6)]
        errors = [call.exception() for call in calls if call.exception()]
        self.assertEqual(
            [(type(e), e.code) for e in errors], [(cerberus.BudgetError, "budget")] * 4
        )
        self.raises(cerberus.BudgetError, "budget", client.model("sentiment").predict, [JOY])
        spent = Decimal("0.15")
        self.assertEqual(client.budget(), cerberus.Budget(limit=spent, spent=spent, left=0))
        self.assertEqual(before - self.balance(), spent)
