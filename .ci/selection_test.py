"""Tests which tests `.ci/run --changed` selects, and what a nightly result depends on."""

import re
import subprocess
import unittest

from changed_tests import classes_of, select
from modules import ROOT, Modules

MODULES = Modules()


def inputs_of(part):
    return subprocess.run([ROOT / ".ci/nightly", "--inputs", part], check=True, capture_output=True, text=True).stdout


class ChangedTests(unittest.TestCase):
    def test_main_code_affects_each_module_that_runs_it(self):
        selection = select(["protocols/redis/src/main/java/Port.java"], MODULES)
        self.assertEqual({"protocols/redis"}, selection.changed)
        self.assertLessEqual({"protocols/redis", "lock-server", "cli", "tests/acceptance-tests"}, selection.affected)
        self.assertFalse({"protocols/etcd", "lock-client", "ratis-statemachine"} & selection.affected)

    def test_a_test_affects_only_its_module(self):
        self.assertEqual({"lock-server"}, select(["lock-server/src/test/java/A.java"], MODULES).affected)

    def test_the_pom_of_the_ports_affects_each_port(self):
        self.assertLessEqual({"protocols/etcd", "protocols/redis"}, select(["protocols/pom.xml"], MODULES).affected)

    def test_a_client_without_a_module_has_the_acceptance_tests(self):
        changed = select(["integrations/python/src/holdfast/a.py"], MODULES).changed
        self.assertLessEqual({"ClientScenariosIT", "ClientRuntimesIT"}, set(classes_of(changed, "IT")))

    def test_an_unknown_file_affects_everything(self):
        self.assertEqual(MODULES.all(), select(["pom.xml"], MODULES).affected)

    def test_a_page_affects_only_tests_that_can_read_it(self):
        self.assertEqual(set(), select(["CONTRIBUTING.md", "docs/contributors/testing.md"], MODULES).affected)
        self.assertIn("tests/acceptance-tests", select(["docs/operators/security.md"], MODULES).affected)


class NightlyInputs(unittest.TestCase):
    def test_the_matrix_depends_on_nodes_clients_and_harness_but_on_no_test_or_page(self):
        inputs = inputs_of("matrix")
        for used in ["/LockTable.java", "/HoldfastClient.java", "/Nemeses.java", "/Replication.tla", "\nmatrix ()"]:
            self.assertIn(used, inputs)
        for unused in ["/src/test/", "\tdocs/operators/", "\tintegrations/", "part_hosts"]:
            self.assertNotIn(unused, inputs)

    def test_a_part_that_follows_the_manual_depends_on_its_pages_and_on_its_installer(self):
        inputs = inputs_of("hosts")
        for used in ["docs/operators/installation.md", "/HostsIT.java", "install_for_hosts ()"]:
            self.assertIn(used, inputs)

    def test_each_part_has_inputs_and_a_row_in_the_manual(self):
        parts = re.findall(r"^part_(\w+)\(\)", (ROOT / ".ci/nightly").read_text(), re.MULTILINE)
        page = (ROOT / "docs/contributors/testing.md").read_text()
        self.assertTrue(parts)
        for part in (it.replace("_", "-") for it in parts):
            self.assertIn("/src/main/", inputs_of(part), part)
            self.assertIn(f"\n| `{part}` |", page)


if __name__ == "__main__":
    unittest.main()
