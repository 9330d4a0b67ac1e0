// From a method's name to its handler and back: input checked before, output stripped to the contract after. The one
// place where a call loses and regains its types, and where it is checked who may make it; every host (IPC, WebSocket, REST)
// goes through it.
import { admit } from '../access/access.ts'
import type { Contract, Method, Stream } from '../contract/define.ts'
import type { Client, Handlers, HandlerContext } from '../contract/index.ts'
import { AppError } from '../errors.ts'
import { beyondStacks } from '../access/stackParts.ts'
import { abortable } from './flowControl.ts'
import { stripped, strippedInPortions } from './strip.ts'

/** A handler whose types are those of its method's schemas, checked at run time around it. */
type UntypedHandler = (input: unknown, context: HandlerContext) => unknown

export interface FoundMethod {
  readonly name: string
  readonly method: Method
  readonly handler: UntypedHandler
}

/** Finds `domain.name`. Throws `rpc.unknownMethod`. Inherited names such as `constructor` are not methods. */
export function findMethod<C extends Contract>(
  contract: C,
  handlers: Handlers<C>,
  name: string,
): FoundMethod {
  const [domain, verb, ...rest] = name.split('.')
  const method = rest.length > 0 ? undefined : own(own(contract, domain), verb)
  const handler = own(own(handlers, domain), verb)
  if (!isMethod(method) || !isHandler(handler)) {
    throw new AppError('rpc.unknownMethod', `There is no method ${name.slice(0, 80)}.`)
  }
  return { name, method, handler }
}

function own(record: unknown, key: string | undefined): unknown {
  if (typeof record !== 'object' || record === null || key === undefined) return undefined
  return Object.getOwnPropertyDescriptor(record, key)?.value
}

const isMethod = (value: unknown): value is Method =>
  typeof value === 'object' && value !== null && 'kind' in value && 'input' in value && 'output' in value
const isHandler = (value: unknown): value is UntypedHandler => typeof value === 'function'
const isSource = (value: unknown): value is AsyncIterable<unknown> =>
  typeof value === 'object' && value !== null && Symbol.asyncIterator in value

/** Runs a query or a command. Rejects with `input.invalid`, with `cancelled` as soon as the signal aborts, or as the handler does. */
export async function callMethod(
  found: FoundMethod,
  input: unknown,
  context: HandlerContext,
): Promise<unknown> {
  if (found.method.kind === 'stream') {
    throw new AppError('rpc.unknownMethod', `${found.name} is a stream; listen to it.`)
  }
  const parsed = parseInput(found.method, input, context)
  const checking = checkStacks(found.method, parsed, context)
  if (checking !== null) await abortable(checking, context.signal)
  const answer = await abortable(Promise.resolve(found.handler(parsed, context)), context.signal)
  return shownTo(context, found, parsed, await strippedInPortions(found, answer, context.signal))
}

export interface OpenStream {
  readonly method: Stream
  readonly source: AsyncIterable<unknown>
  /** What may be sent of an item. */
  readonly strip: (item: unknown) => unknown
}

/** Throws `input.invalid`, or as the handler does. */
export function openStream(found: FoundMethod, input: unknown, context: HandlerContext): OpenStream {
  if (found.method.kind !== 'stream') {
    throw new AppError('rpc.unknownMethod', `${found.name} is not a stream; call it.`)
  }
  const parsed = parseInput(found.method, input, context)
  const open = (): AsyncIterable<unknown> => {
    const source = found.handler(parsed, context)
    if (!isSource(source)) throw new AppError('internal', `${found.name} did not answer with a stream.`)
    return source
  }
  const checking = checkStacks(found.method, parsed, context)
  return {
    method: found.method,
    source: checking === null ? open() : after(checking, open),
    strip: (item) => shownTo(context, found, parsed, stripped(found, item)),
  }
}

/** Opens it only once that has gone well. */
function after(checking: Promise<void>, open: () => AsyncIterable<unknown>): AsyncIterable<unknown> {
  // It may fail before anybody reads.
  checking.catch(() => {})
  return {
    async *[Symbol.asyncIterator]() {
      await checking
      yield* open()
    },
  }
}

const refusedToStacks = (): AppError =>
  new AppError('access.denied', `${beyondStacks}.`, { hint: 'Your token is for some stacks only.' })

/** Null where the cluster need not be asked. Errors: `access.denied`, `engine.notFound` for what is of other stacks. */
function checkStacks(
  { kind, rules }: Method,
  input: unknown,
  { caller: { access }, signal }: HandlerContext,
): Promise<void> | null {
  if (!access?.stacks || rules.stacks?.about === undefined) return null
  const about = rules.stacks.about(input)
  if (about === null) throw refusedToStacks()
  if (about.length === 0) return null
  const id = own(input, 'connectionId')
  const to = kind === 'command' || rules.stacks.toChange === true ? 'change' : 'see'
  return access.stacks.check(typeof id === 'string' ? id : null, about, to, signal)
}

/** Errors: `input.invalid`; `access.denied`, `connection.notFound` where the caller's token does not allow it. */
function parseInput(
  { kind, input: schema, rules }: Method,
  input: unknown,
  { caller: { access } }: HandlerContext,
): unknown {
  const role = rules.role ?? (kind === 'command' ? 'operator' : 'viewer')
  // Whoever may not call it learns nothing of its input.
  if (access !== undefined) admit({ role, clusters: 'none' }, access)
  if (access?.stacks && rules.stacks === undefined) throw refusedToStacks()
  const parsed = schema.safeParse(input)
  if (!parsed.success) throw AppError.fromZod(parsed.error)
  if (access === undefined) return parsed.data
  const connectionId = own(parsed.data, 'connectionId')
  admit(
    {
      ...(typeof connectionId === 'string' && { clusters: [connectionId] }),
      ...rules,
      ...rules.needs?.(parsed.data, access.find),
    },
    access,
  )
  return parsed.data
}

/** What the caller may see of it. */
function shownTo(
  { caller: { access } }: HandlerContext,
  { method: { rules } }: FoundMethod,
  input: unknown,
  answer: unknown,
): unknown {
  if (access === undefined) return answer
  const shown = rules.show === undefined ? answer : rules.show(answer, access)
  if (access.stacks === null || rules.stacks?.show === undefined) return shown
  return rules.stacks.show(shown, access.stacks, input)
}

/** Any error as one that may be shown. What is not an AppError is a fault: its text stays out of the answer. */
export function asAppError(error: unknown, about: string): AppError {
  if (error instanceof AppError) return error
  return new AppError('internal', `Swarmdeck failed unexpectedly at ${about}.`, { cause: error })
}

/** The typed surface of a contract over two untyped ways to ask. */
export function clientOver<C extends Contract>(
  contract: C,
  ask: {
    readonly call: (name: string, method: Method, input: unknown, signal?: AbortSignal) => Promise<unknown>
    readonly listen: (
      name: string,
      method: Stream,
      input: unknown,
      signal?: AbortSignal,
    ) => AsyncIterable<unknown>
  },
): Client<C> {
  const domains = Object.entries(contract).map(([domain, methods]) => {
    const verbs = Object.entries(methods).map(([verb, method]) => {
      const name = `${domain}.${verb}`
      const run = (input: unknown, options?: { readonly signal?: AbortSignal }): unknown =>
        method.kind === 'stream'
          ? ask.listen(name, method, input, options?.signal)
          : ask.call(name, method, input, options?.signal)
      return [verb, run] as const
    })
    return [domain, Object.fromEntries(verbs)] as const
  })
  // The one cast: the object was built from the contract's own keys, which TypeScript cannot follow.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  return Object.fromEntries(domains) as Client<C>
}
