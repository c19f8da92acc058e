"""Tests that need a node of their own."""

import gc
import os
import tempfile
from unittest import mock

import cerberus_host as cerberus
from support import JOY, TINY_CHAT, Case, is_running, process_of, shared_node


class NodeTest(Case):
    """Local nodes leave nothing behind."""

    @classmethod
    def setUpClass(cls):
        """Import one small Brain, with which a node starts faster than with the shipped ones."""
        cls.brains = cls.enterClassContext(tempfile.TemporaryDirectory())
        shared_node().run("brain", "import", TINY_CHAT, "--out", cls.brains)

    def test_dead_node(self):
        """A node that dies between two questions is reported, and closing it cleans up."""
        self.enterContext(mock.patch.dict(os.environ, TMPDIR=str(self.directory)))
        with cerberus.LocalNode(proofs=False, brains=self.brains) as node:
            client = node.client(wait=0)
            self.assertEqual(client.chat("qwen2", JOY, max_tokens=1).proof.state, "checked")
            pid = process_of(client).pid
            self.assertTrue(list(node.home.glob("cerberus-dev-*")))
            node._child.process.kill()
            node._child.process.wait()
            self.raises(cerberus.UnreachableError, "unreachable", client.chat, "qwen2", JOY)
        self.assertFalse(node.home.exists() or is_running(pid))

    def test_client_keeps_its_node(self):
        """The node runs as long as its client is in use, and no longer."""
        client = cerberus.LocalNode(proofs=False, brains=self.brains).client()
        pid = client._owner._child.process.pid
        gc.collect()
        self.assertEqual(len(client.find(limit=1)), 1)
        del client
        gc.collect()
        self.assertFalse(is_running(pid))

    def test_killed_parent(self):
        """The node survives the exit of a fork, and removes its data when its parent is killed."""
        source = """
        os.environ["TMPDIR"] = os.getcwd()
        node = cerberus.LocalNode(proofs=False, home="home", brains=sys.argv[1])
        if os.fork() == 0:
            sys.exit()
        os.wait()
        node.client().find()
        print(node._child.process.pid)
        input()
        """
        script = self.script(source, self.brains)
        pid = int(script.stdout.readline())
        script.kill()
        self.assert_ends(pid)
        self.assertEqual([path.name for path in self.directory.iterdir()], ["home"])

    def test_default_client(self):
        """The function ask answers a DataFrame, and one process serves all its calls."""
        source = f"""
        os.environ.update(CERBERUS_NODE=sys.argv[1], CERBERUS_HOME="home")
        import pandas
        for _ in range(2):
            frame = cerberus.ask("sentiment", pandas.DataFrame({{"text": [{JOY!r}]}}, index=["a"]))
            print(frame.label["a"], cerberus._client.default._session().pipe().child.process.pid)
        """
        first, second = self.script(source, shared_node().url).communicate()[0].splitlines()
        self.assertEqual((first.split()[0], first), ("positive", second))
        self.assertFalse(is_running(int(first.split()[1])))
