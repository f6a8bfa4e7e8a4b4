// Spreads the work for a crowd of callers over many turns of the event loop. Renewals and deadlines run between the
// turns, so they wait for no crowd (I10 and I11 in docs/contributors/architecture.md).
import timers from "node:timers";
import { Queue } from "./queue.js";

const STEPS_PER_TURN = 100;
const { setImmediate } = timers; // the real one, also if a test mocks the timers later

const urgentSteps = new Queue<() => void>();
const steps = new Queue<() => void>();
const listeners = new WeakMap<AbortSignal, { callbacks: Set<() => void>; listener: () => void }>();
let stepsLeft = STEPS_PER_TURN;
let isScheduled = false;

/** @internal Runs a step in a later turn, after the event loop has read its sockets. */
export function inLaterTurn(step: () => void): void {
  steps.add(step);
  schedule();
}

/** @internal Returns what a caller must await before it continues, or nothing if this turn has room for it. */
export function admission(): Promise<void> | undefined {
  schedule();
  return steps.size === 0 && stepsLeft-- > 0 ? undefined : new Promise(inLaterTurn);
}

/** @internal Like `admission`, but passes the callers that are waiting. */
export function urgentAdmission(): Promise<void> | undefined {
  schedule();
  return urgentSteps.size === 0 && stepsLeft-- > 0 ? undefined : new Promise((resolve) => urgentSteps.add(resolve));
}

/** @internal Runs a step at once if this turn has room for it, and otherwise in a later one. */
export function inTurn(step: () => void): void {
  const turn = admission();
  if (turn) void turn.then(step);
  else step();
}

/**
 * @internal Calls back when the program aborts a signal, unless the returned function was called. All callers share one
 * listener, because a signal searches its listeners whenever one is added or removed.
 */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  let shared = listeners.get(signal);
  if (!shared) {
    const callbacks = new Set<() => void>();
    shared = { callbacks, listener: () => callbacks.forEach(inTurn) };
    listeners.set(signal, shared);
    signal.addEventListener("abort", shared.listener);
  }
  const { callbacks, listener } = shared;
  callbacks.add(callback);
  return () => {
    callbacks.delete(callback);
    if (callbacks.size > 0) return;
    listeners.delete(signal);
    signal.removeEventListener("abort", listener);
  };
}

function schedule(): void {
  if (isScheduled) return;
  isScheduled = true;
  setImmediate(() => {
    isScheduled = false;
    for (stepsLeft = STEPS_PER_TURN; stepsLeft > 0 && urgentSteps.size + steps.size > 0; stepsLeft--) {
      (urgentSteps.shift() ?? steps.shift()!)();
    }
    if (stepsLeft < STEPS_PER_TURN) schedule();
  });
}
