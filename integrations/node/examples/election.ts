import { setTimeout as sleep } from "node:timers/promises";
import { connect, LockLost } from "holdfast";

const locks = connect();
const jobs = ["mail", "report"];

while (jobs.length > 0) {
  try {
    await using leadership = await locks.elect("scheduler", "worker-7:8080");
    while (jobs.length > 0 && !leadership.notice) {
      leadership.check(); // throws LockLost if another worker can be the leader
      console.log("starting", jobs.shift());
      await sleep(100);
    }
  } catch (error) {
    if (!(error instanceof LockLost)) throw error; // after a loss, campaign again
  }
}
