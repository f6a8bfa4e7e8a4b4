import unittest

import holdfast
from holdfast.testing import InMemoryCluster


class ReportTest(unittest.TestCase):
    def test_the_work_stops_when_its_lock_expires(self) -> None:
        cluster = InMemoryCluster()
        locks = cluster.connect()  # pass this client to the code that you test

        with self.assertRaises(holdfast.LockLost), locks.lock("report") as held:
            self.assertIsNone(cluster.connect().try_lock("report"))
            cluster.expire("report")
            held.check()
