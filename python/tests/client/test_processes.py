"""Dead nodes, signals, forks and copies give typed errors, and leave no process behind."""

import gc
import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import cerberus_host as cerberus
from support import Case, is_running, process_of

CLIENT = """
        client = cerberus.Client(sys.argv[1], home="home", budget=1)
        print(client._session().pipe().child.process.pid)
"""


class ProcessTest(Case):
    """Calls to a node that never answers stay open until the test ends them."""

    def setUp(self):
        """Create a client of such a node."""
        super().setUp()
        self.listener, self.url = self.silent_node()
        self.client = self.new_client()

    def new_client(self, **options):
        """Return another client."""
        return self.enterContext(cerberus.Client(self.url, home=self.directory, **options))

    def await_call(self):
        """Return the connection of a call, once that is open."""
        return self.enterContext(self.listener.accept()[0])

    def open_call(self):
        """Start a call in another thread."""
        pool = self.enterContext(ThreadPoolExecutor(1))
        self.addCleanup(self.client.close)
        call = pool.submit(self.client.find)
        self.await_call()
        return call

    def test_no_node(self):
        """The error names the node."""
        self.listener.close()
        client = self.new_client(wait=0)
        error = self.raises(cerberus.UnreachableError, "unreachable", client.ask, "any", "text")
        self.assertIn(self.url.removeprefix("http://"), str(error))

    def test_invalid_options(self):
        """Options are checked here or by the program."""
        for budget in ("-1", "nan", "much"):
            self.raises(cerberus.UsageError, "usage", self.new_client, budget=budget)
        error = self.raises(cerberus.UsageError, "usage", self.new_client(attest="maybe").find)
        self.assertIn("maybe", str(error))

    def test_outsource(self):
        """The option reaches the program, which refuses it for unchecked answers."""
        self.listener.close()
        self.raises(cerberus.UsageError, "usage", self.new_client, outsource="false")
        client = self.new_client(outsource=True, attest="none", wait=0)
        error = self.raises(cerberus.UsageError, "usage", client.ask, "any", "text")
        self.assertIn(" outsource= cannot be combined with attest=none", str(error))
        self.assertNotIn("outsource", " ".join(process_of(self.new_client()).args))

    def test_wrong_program(self):
        """A program that is missing or speaks another protocol is reported."""
        self.raises(cerberus.ProcessError, "no_program", self.new_client(program="missing").find)
        self.raises(cerberus.ProcessError, "process_ended", self.new_client(program="echo").find)

    def test_timeout(self):
        """The client outlives a call that timed out."""
        client = self.new_client(timeout=0.01)
        self.raises(cerberus.CerberusError, "timeout", client.find)
        self.assertIsNone(process_of(client).poll())

    def test_close(self):
        """Closing ends open calls and the child."""
        call, pid = self.open_call(), process_of(self.client).pid
        self.client.close()
        self.raises(cerberus.CerberusError, "canceled", call.result)
        self.assertFalse(is_running(pid))
        self.raises(cerberus.UsageError, "closed", self.client.find)

    def test_garbage_collection(self):
        """A forgotten client ends its child."""
        pid = process_of(cerberus.Client(self.url, home=self.directory)).pid
        gc.collect()
        self.assertFalse(is_running(pid))

    def test_killed_child(self):
        """The open call fails and is not repeated, and the next one starts a new child."""
        call, first = self.open_call(), process_of(self.client)
        first.kill()
        self.raises(cerberus.ProcessError, "process_ended", call.result)
        self.assertEqual(self.client.budget().left, 0)
        self.assertNotEqual(process_of(self.client).pid, first.pid)

    def test_ctrl_c(self):
        """Ctrl-C cancels the call, and the same child serves the next one."""
        source = """
        import signal
        signal.signal(signal.SIGINT, signal.default_int_handler)
        try:
            client.find()
        except KeyboardInterrupt:
            print(client.budget().left, client._session().pipe().child.process.pid)
        input()
        """
        script = self.script(CLIENT + source, self.url)
        pid, connection = int(script.stdout.readline()), self.await_call()
        os.killpg(script.pid, signal.SIGINT)
        self.assertEqual(script.stdout.readline(), f"1 {pid}\n")
        script.communicate("\n")
        self.assertEqual((script.returncode, is_running(pid)), (0, False))
        connection.close()

    def test_killed_parent(self):
        """The child ends with its parent, although a fork of the parent lives on."""
        source = """
        if os.fork() == 0:
            sys.stdin.read()
            os._exit(0)
        client.find()
        """
        script = self.script(CLIENT + source, self.url)
        pid = int(script.stdout.readline())
        self.await_call()
        script.kill()
        self.assert_ends(pid)

    def test_fork(self):
        """A fork has its own child and no budget, and its exit leaves the parent's alone."""
        source = """
        client.budget()
        if forked := os.fork():
            os.waitpid(forked, 0)
        print(client.budget().left, client._session().pipe().child.process.pid)
        """
        lines = self.script(CLIENT + source, self.url).communicate()[0].split()
        pid, fork_left, fork_pid, left, same_pid = map(int, lines)
        self.assertEqual((fork_left, left, same_pid), (0, 1, pid))
        self.assertNotEqual(fork_pid, pid)
        self.assertFalse(is_running(pid) or is_running(fork_pid))

    def test_node_that_cannot_start(self):
        """The error quotes the node."""
        missing = self.directory / "missing"
        error = self.raises(
            cerberus.ProcessError, "process_ended", cerberus.LocalNode, brains=missing
        )
        self.assertIn(str(missing), str(error))

    def test_program_of_the_wheel(self):
        """The program is found although the environment is not activated."""
        self.assertEqual(Path(process_of(self.client).args[0]).parent, Path(sys.executable).parent)
