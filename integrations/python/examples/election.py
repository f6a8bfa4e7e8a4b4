import asyncio

import holdfast.aio


async def main() -> None:
    locks = holdfast.aio.connect()
    async with locks.elect("scheduler", "worker-7:8080") as leadership:
        print("leader:", await locks.leader("scheduler"))
        for job in ("mail", "report"):
            leadership.check()  # raises LockLost if another worker can be the leader
            print("starting", job)


asyncio.run(main())
