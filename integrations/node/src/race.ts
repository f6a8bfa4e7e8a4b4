// Sends one request to more and more addresses, until one gives a valid answer (docs/developers/failover.md).
import type { Address, AddressList } from "./addresses.js";
import { Retry, type Route } from "./route.js";

/** @internal */
export const STEPS = 12;
const REPEAT_STEPS = 4; // after this many steps, a silent address can get the request again, on a new connection
const USUAL_DELAY_MS = 250;
const MIN_DELAY_MS = 50;
const LONG_TTL_MS = 60_000;

/**
 * @internal Returns the delay between two steps. The delay is 250 ms, or more if nodes answer slowly or the TTL is
 * long. It is at most an eighth of the TTL, so that the lease has time for several steps, but never less than 50 ms.
 */
export function raceDelay(ttlMs: number, responseMs: number): number {
  const wanted = Math.max(USUAL_DELAY_MS, 2 * responseMs, Math.min(ttlMs, LONG_TTL_MS) / 40);
  return Math.min(wanted, Math.max(ttlMs / 8, MIN_DELAY_MS));
}

/**
 * @internal
 * Runs a race, and returns the winning address with its answer, or nothing if no address wins. The client's other calls
 * then use that address too. An error other than `Retry` ends the race.
 *
 * Each step begins at most one attempt. If an attempt fails, the race also begins one at once, but only at an address
 * that it has not asked yet. These rules limit the load while a cluster has no leader.
 */
export async function race<T>(
  addresses: AddressList,
  route: Route,
  delayMs: number,
  send: (address: Address, signal: AbortSignal) => Promise<T>,
): Promise<[Address, T] | undefined> {
  const { promise, resolve, reject } = Promise.withResolvers<[Address, T] | undefined>();
  const turns = new Map<Address, { dueStep: number; connectedStep: number; hasFailed: boolean }>();
  const turnOf = (it: Address) => turns.getOrInsert(it, { dueStep: -1, connectedStep: -REPEAT_STEPS, hasFailed: false });
  const open = new Map<AbortController, Address>();
  let step = 0;

  /**
   * Returns the rank of an address; the lowest rank is asked next. Addresses that have not been asked yet come first.
   * Next comes a load balancer that is due for a new connection, so that retries at failing members cannot delay it.
   * The other addresses follow in the order in which they are due.
   */
  function placeOf(address: Address): number {
    const { dueStep, connectedStep } = turnOf(address);
    const needsConnection = dueStep <= step && step - connectedStep >= REPEAT_STEPS && addresses.isShared(address);
    return dueStep < 0 ? -STEPS : dueStep - (needsConnection ? STEPS : 0);
  }

  /** Asks the next address, if one is due at this step. */
  function beginAttempt(latestStep: number): void {
    const isFirst = turns.size === 0;
    const address = addresses.inOrder().reduce((a, b) => (placeOf(b) < placeOf(a) ? b : a));
    const turn = turnOf(address);
    if (turn.dueStep > latestStep) return;
    // If this attempt gets no answer, the race repeats it on a new connection in only two cases. The first attempt of a
    // race uses an existing connection, which can be dead. At a load balancer, a new connection can lead to another
    // node. In all other cases, a repetition would only add handshakes.
    const isShared = addresses.isShared(address);
    turn.dueStep = isShared || (isFirst && addresses.hasAnswers) ? step + REPEAT_STEPS : STEPS;
    if (!isFirst && (isShared || !turn.hasFailed) && step - turn.connectedStep >= REPEAT_STEPS) {
      turn.connectedStep = step;
      route.reconnect(address, isShared);
    }
    const attempt = new AbortController();
    open.set(attempt, address);
    send(address, attempt.signal).then(
      (answer) => open.delete(attempt) && resolve([address, answer]),
      (error: unknown) => {
        if (!open.delete(attempt)) return;
        if (!(error instanceof Retry)) return reject(error);
        [turn.dueStep, turn.hasFailed] = [step + 1, true];
        route.noteFailure(address, error.message);
        if (!route.isClosed) beginAttempt(-1);
      },
    );
  }

  const timer = setInterval(() => {
    if (++step < STEPS && !route.isClosed) return beginAttempt(step);
    open.forEach((address) => route.noteFailure(address, route.silenceOf(address)));
    resolve(undefined);
  }, delayMs).unref();
  try {
    beginAttempt(step);
    const won = await promise;
    if (won) addresses.moveToFront(won[0]);
    return won;
  } finally {
    clearInterval(timer);
    const losers = [...open.keys()];
    open.clear();
    losers.forEach((it) => it.abort());
  }
}
