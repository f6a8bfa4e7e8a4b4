// The child process of exit.ts.
import { json } from "node:stream/consumers";
import { Nodes, type Settings } from "./nodes.js";
import { abandonAll, type Request } from "./request.js";

const clients = (await json(process.stdin)) as { urls: string[]; settings: Settings; requests: Request[] }[];
await Promise.all(clients.map((it) => abandonAll(new Nodes(it.urls, it.settings), it.requests)));
process.exit();
