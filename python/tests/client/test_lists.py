"""Sealed lists, in which a key that was not asked must never pass for one that is not listed."""

import datetime
import functools
import pickle
import tempfile
from pathlib import Path

import cerberus_host as cerberus
from support import Case, shared_client, shared_node


@functools.cache
def publish_lists():
    """Publish the list "watch" with one key column, and "people" with two."""
    with tempfile.TemporaryDirectory() as name:
        table = Path(name, "table.csv")
        table.write_text('name,born,reason\nAcme Trading,1970-01-02,"fraud, 2024"\n')
        for title, more in {"watch": [], "people": ["--key=born=digits"]}.items():
            file = Path(name, f"{title}.list")
            flags = ["--key=name=name", *more, "--value=reason", f"--name={title}", f"--out={file}"]
            shared_node().run("list", "build", table, *flags)
            shared_client().publish_seal(file)


class ListTest(Case):
    """Calls to the lists of the shared node."""

    def setUp(self):
        """Take the shared client."""
        super().setUp()
        publish_lists()
        self.client = shared_client()

    def test_one_key(self):
        """A list is found, described and asked like a Brain."""
        match = self.client.find("watch")[0]
        self.assertEqual((match.name, match.kind, match.sealed), ("watch", "list", True))
        self.assertEqual(self.client.describe("people").columns, ("name", "born"))
        answer = self.client.ask("watch", "Trading, ACME")
        self.assertEqual((answer.label, answer.proof.state), ("listed", "signed"))
        self.assertEqual([entry.values for entry in answer.entries], [{"reason": "fraud, 2024"}])
        self.assertEqual(self.client.ask("watch", {"name": "another firm"}).label, "not listed")
        self.raises(cerberus.NotAskedError, "key_not_asked", self.client.ask, "watch", " ")

    def test_named_author(self):
        """A client that names an author asks neither another's seal nor a public Brain."""
        with shared_node().client(author=self.client.address()) as client:
            self.assertEqual(client.ask("watch", "Acme Trading").label, "listed")
            self.assertEqual(client.describe("watch").columns, ("name",))
            for call, *request in [(client.ask, "a joy"), (client.model,)]:
                with self.assertRaisesRegex(cerberus.RefusedError, "excludes public Brains"):
                    call("sentiment", *request)
        with shared_node().client(author="0x" + "1" * 40) as client:
            for call, *request in [(client.screen, ["Acme Trading"]), (client.describe,)]:
                with self.assertRaisesRegex(cerberus.VerificationError, "not by 0x1111"):
                    call("watch", *request)

    def test_keys_of_any_type(self):
        """Dates and numbers find the entry that a spreadsheet would write for them."""
        born = [datetime.datetime(1970, 1, 2, tzinfo=datetime.UTC), 19700102.0, 19700102, 19700103]
        found = self.client.screen("people", [("acme trading", value) for value in born])
        self.assertEqual([a.status for a in found], ["listed"] * 3 + ["not listed"])
        rows = [{"firm": "Acme Trading", "born": "1970/01/02", "id": 7}]
        found = self.client.screen("people", rows, columns={"name": "firm"})
        self.assertEqual((found[0].status, found.questions), ("listed", 1))
        self.raises(cerberus.UsageError, "usage", self.client.screen, "people", rows)
        self.raises(cerberus.UsageError, "input", self.client.screen, "watch", "one text")

    def test_dates(self) -> None:
        """A day is found by ask as by screen, and a time of day is refused in a key column."""
        midnight = datetime.datetime(1970, 1, 2, tzinfo=datetime.UTC)
        noon = midnight.replace(hour=12)
        for born in (midnight, midnight.date()):
            key = {"name": "Acme Trading", "born": born, "seen": noon}
            self.assertEqual(self.client.ask("people", key).label, "listed")
        key["born"] = noon
        self.raises(cerberus.UsageError, "usage", self.client.ask, "people", key)
        self.raises(cerberus.UsageError, "usage", self.client.screen, "people", [key])

    def test_not_asked(self):
        """Such a key raises by default, and is never false."""
        keys = ["Acme Trading", None, "another firm"]
        error = self.raises(
            cerberus.NotAskedError, "key_not_asked", self.client.screen, "watch", keys
        )
        coerced = self.client.screen("watch", keys, errors="coerce")
        for found in (coerced, pickle.loads(pickle.dumps(error)).screening):
            self.assertEqual([a.status for a in found], ["listed", "not asked", "not listed"])
            self.assertEqual((found.not_asked, found[1].reason), (1, "invalid_key"))
        self.assertRaises(TypeError, bool, coerced[1])

        with shared_node().client(home=self.directory / "stranger") as stranger:
            [answer] = stranger.screen("watch", ["Acme Trading"], errors="coerce")
        self.assertEqual((answer.status, answer.reason), ("not asked", "quota_used_up"))

    def test_record(self):
        """A recorded key costs no second question, and the record verifies."""
        record = self.directory / "record"
        for questions in (1, 0):
            found = self.client.screen("watch", ["Acme Trading"], record=record)
            self.assertEqual((found[0].status, found.questions), ("listed", questions))
        self.assertIn("listed", shared_node().run("verify", record, "--json"))
