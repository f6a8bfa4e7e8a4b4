"""An HTTP service that takes a lock for each request. Arguments: `threads` or `asyncio`, and the port."""

import asyncio
import socketserver
import sys
import time

import holdfast
import holdfast.aio

DEADLINE, WAIT, WORK = 1, 0.9, 0.02
SERVED, REFUSED = (b"HTTP/1.0 %s\r\nContent-Length: 0\r\n\r\n" % it for it in (b"200 OK", b"503 Unavailable"))


def serve_with_threads(port: int) -> None:
    locks = holdfast.connect(timeout=DEADLINE)  # nothing interrupts a thread, so these limits are its deadline

    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            while self.rfile.readline().strip():
                pass
            try:
                with locks.lock("orders/42", wait=WAIT):
                    time.sleep(WORK)
                self.wfile.write(SERVED)
            except holdfast.HoldfastError:
                self.wfile.write(REFUSED)

    class Server(socketserver.ThreadingTCPServer):
        request_queue_size = 1024

    Server(("127.0.0.1", port), Handler).serve_forever()


async def serve_with_tasks(port: int) -> None:
    locks = holdfast.aio.connect()

    async def work() -> None:
        async with locks.lock("orders/42", wait=WAIT):
            await asyncio.sleep(WORK)

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        try:
            await asyncio.wait_for(work(), DEADLINE)
            writer.write(SERVED)
        except (asyncio.TimeoutError, holdfast.HoldfastError):
            writer.write(REFUSED)
        writer.close()

    await (await asyncio.start_server(handle, "127.0.0.1", port, backlog=1024)).serve_forever()


if sys.argv[1] == "threads":
    serve_with_threads(int(sys.argv[2]))
else:
    asyncio.run(serve_with_tasks(int(sys.argv[2])))
