"""A buyer learns the cost, the quota, a new price and the model of its scores."""

from decimal import Decimal

import cerberus_host as cerberus
from loans import applicants, export, linear, sell_linear
from support import Case, shared_node


class SellingTest(Case):
    """A vendor sells 30 rows of a model with a version to another account."""

    def test_sale(self):
        """Warnings come before the payment, and never refuse a call."""
        sell_linear()
        node, rows = shared_node(), applicants(200, 3).drop(columns="id")
        trained = linear()[0]
        module = export(trained, rows, trained.predict(rows), "sold", sealed=True, version="27.1")
        buyer = self.enterContext(cerberus.Client(node.url, home=self.directory / "b", budget=100))
        node.run("seal", "publish", module, "--price=0.01", "--allow-copy")
        node.run("seal", "sell", "sold", buyer.address(), "30")
        node.run("network", "issue", buyer.address(), "10")

        model = buyer.model("sold")
        want = cerberus.Estimate(rows=40, price=Decimal("0.01"), cost=Decimal("0.4"), quota=30)
        self.assertEqual((model.estimate(rows[:40]), model.description.version), (want, "27.1"))
        frame = buyer.ask("sold", rows[:20])
        self.assertEqual(set(frame["version"]), {"27.1"})
        self.assertEqual(set(frame["module"]), {model.description.module})
        self.assertEqual((frame.attrs["version"], buyer.describe("sold").quota), ("27.1", 10))

        node.run("seal", "set", "sold", "--price=0.5")
        with self.assertWarnsRegex(UserWarning, "risen from 0.01 to 0.5"):
            model.predict(rows[:2])
        self.assertEqual(model.description.price, Decimal("0.5"))
        self.assertEqual(buyer.budget().spent, Decimal("1.2"))

        with self.assertWarnsRegex(UserWarning, "your quota covers only 8"):
            error = self.raises(cerberus.RefusedError, "not_asked", model.predict, rows[:12])
        self.assertEqual(len(error.partial), 8)
        self.assertIn("The answers to 8 rows are in this error's partial", str(error))
