// Tells whether two calls belong to one task: one line of execution, which awaits the first call and then the second.
//
// AsyncLocalStorage cannot tell this. `run` does not reach the code after a call, and a value of `enterWith` also
// reaches siblings in Promise.all and later requests on the same socket. This module follows the awaits themselves,
// with the promise hooks of V8. A task has one successor at each step. Where there are several, or none is known, the
// task ends, so its later calls wait like those of any other task.
//
// The hooks slow down all promises. They are on only directly after a call, and while `followTasks` asks for it.
import { promiseHooks } from "node:v8";

type AnyPromise = Promise<unknown>;

/** @internal The code that makes one call. */
export interface Caller {
  /** Is absent until `known` is resolved, and if the caller does not await the call. */
  task?: object;
  readonly known: Promise<void>;
}

/** One microtask of a promise: a function continues after its `await`, or a callback of `then` runs. */
interface Step {
  readonly promise: AnyPromise;
  readonly task?: object;
  /** In a task, the new promises since the last other event. They can be those of the running async functions. */
  entered: AnyPromise[];
  /** What the step has done last: it has begun to await `awaited` with `next`, or it has returned to `next`. */
  next?: AnyPromise;
  awaited?: AnyPromise;
  events: number;
}

/** A call whose callers are returning: each of them awaits its callee, or returns the callee's promise. */
interface Call {
  readonly caller: Caller;
  readonly result: AnyPromise;
  /** The task that has made the call. It is removed if that task does not wait for the call. */
  task?: object;
  /** Can be the promises of the async functions between the task and the call, the outermost one first. */
  readonly entered: AnyPromise[];
  /** The first of them that is awaited. */
  outermost: number;
}

/** The hooks would make a loop that starts a crowd several times slower, and such a loop delays the renewals. */
const MAX_RECENT_CALLS = 1000;

/** The only promise that waits for a promise, or null if there are several. */
const successors = new WeakMap<AnyPromise, AnyPromise | null>();
const works = new WeakSet<AnyPromise>();
const tasks = new WeakMap<AnyPromise, object>();
let step: Step | undefined;
let returning: Call | undefined;
let recent: { calls: Call[]; known: Promise<void>; stop: () => void } | undefined;
let followers = 0;
let stopHooks: (() => void) | undefined;

/** @internal Starts a call, and finds out its task. The returned promise must go to the program unchanged. */
export function callInTask<T>(start: (caller: Caller) => Promise<T>): Promise<T> {
  const entered = step?.entered.splice(0) ?? [];
  const { calls, known, stop } = (recent ??= watchReturns());
  const caller: Caller = { known };
  if (calls.length === MAX_RECENT_CALLS) {
    endReturning();
    stop();
    return start(caller);
  }
  const result = start(caller);
  returning = { caller, result, task: step?.task, entered, outermost: entered.length };
  calls.push(returning);
  return result;
}

/** @internal Runs the work of a call in the task that awaits the call. The task is followed up to its first `await`. */
export function runInTask<T>({ task }: Caller, work: () => T | Promise<T>): T | Promise<T> {
  if (!task) return work();
  const stop = followTasks();
  const result = Promise.resolve().then(work);
  tasks.set(result, task);
  works.add(result);
  queueMicrotask(stop);
  return result;
}

/** @internal Follows all tasks until the returned function is called. */
export function followTasks(): () => void {
  if (followers++ === 0) stopHooks = startHooks();
  let isFollowing = true;
  return () => {
    if (!isFollowing) return;
    isFollowing = false;
    if (--followers > 0) return;
    stopHooks?.();
    step = undefined;
  };
}

function startHooks(): (() => void) | undefined {
  try {
    return promiseHooks.createHook({ init, settled, before, after }) as () => void;
  } catch {
    return undefined; // another runtime has no hooks, and so no tasks
  }
}

/** Lasts for two microtasks, because an async function that returns a promise begins to wait for it one later. */
function watchReturns(): NonNullable<typeof recent> {
  const [calls, stop] = [[] as Call[], followTasks()];
  const known = Promise.resolve()
    .then(() => void (returning = undefined))
    .then(() => {
      [recent, returning] = [undefined, undefined];
      calls.forEach(assignTask);
      stop();
    });
  return { calls, known, stop };
}

function assignTask({ caller, result, task, entered, outermost }: Call): void {
  const next = successors.get(result);
  if (!next) return;
  const isAwaited = entered.slice(outermost).every((it) => successors.get(it));
  caller.task = (isAwaited && task) || {};
  tasks.set(next, caller.task);
}

function link(promise: AnyPromise, next: AnyPromise): void {
  successors.set(promise, successors.has(promise) ? null : next);
}

/** A caller that starts or settles another promise runs beside the call. */
function endReturning(): void {
  if (returning) returning.task = undefined;
  returning = undefined;
}

function init(promise: AnyPromise, parent?: AnyPromise): void {
  if (!parent) endReturning();
  else if (returning) {
    link(parent, promise);
    const position = returning.entered.indexOf(parent);
    if (position >= 0) returning.outermost = Math.min(returning.outermost, position);
    else if (parent !== returning.result && parent !== step?.next) returning.task = undefined;
  }
  if (!step) return;
  if (parent) step.entered = [];
  else if (step.task) step.entered.push(promise);
  step.next = parent && promise;
  step.awaited = parent;
  step.events++;
}

function settled(promise: AnyPromise): void {
  if (step) step.events++;
  // Each `await` settles a hidden promise. A callback settles its own only if it does not wait for what it has started.
  if (promise === step?.promise && !successors.has(promise) && !works.has(promise)) return;
  endReturning();
  if (!step) return;
  step.next = successors.get(promise) ?? undefined;
  step.awaited = undefined;
  step.entered = [];
}

function before(promise: AnyPromise): void {
  const task = tasks.get(promise);
  if (task) tasks.delete(promise);
  returning = undefined;
  step = task || recent ? { promise, task, entered: [], events: 0 } : undefined;
}

function after(): void {
  const ended = step;
  step = returning = undefined;
  if (!ended) return;
  const { promise, task, next, awaited, events } = ended;
  if (task) {
    // A callback of `then` continues in the rest of its chain. An `await` has no chain.
    const heir = successors.has(promise) ? successors.get(promise) : next;
    if (heir) tasks.set(heir, task);
  } else if (events === 1 && awaited) {
    link(awaited, next!); // `promise` is resolved with `awaited`, and has begun to wait for it
  }
}
