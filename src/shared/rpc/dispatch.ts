// Routes a method name to its handler: validates the input, checks access, and strips the output to the
// contract. All hosts (IPC, WebSocket, REST) go through here. This is the only place where calls are untyped.
import { admit } from '../access/access.ts'
import type { Contract, Method, Stream } from '../contract/define.ts'
import type { Client, Handlers, HandlerContext } from '../contract/index.ts'
import { AppError } from '../errors.ts'
import { beyondStacks } from '../access/stackParts.ts'
import { abortable } from './flowControl.ts'
import { stripped, strippedInPortions } from './strip.ts'

/** Its input and output are validated at run time against the method's schemas. */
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

/** Runs a query or command. Rejects with `input.invalid`, the handler's error, or `cancelled` on abort. */
export async function callMethod(
  found: FoundMethod,
  input: unknown,
  context: HandlerContext,
): Promise<unknown> {
  if (found.method.kind === 'stream') {
    throw new AppError('rpc.unknownMethod', `${found.name} is a stream. Use listen instead of call.`)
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
  /** Reduces an item to the fields that the caller may see. */
  readonly strip: (item: unknown) => unknown
}

/** Throws `input.invalid` or the handler's error. */
export function openStream(found: FoundMethod, input: unknown, context: HandlerContext): OpenStream {
  if (found.method.kind !== 'stream') {
    throw new AppError('rpc.unknownMethod', `${found.name} is not a stream. Use call instead of listen.`)
  }
  const parsed = parseInput(found.method, input, context)
  const open = (): AsyncIterable<unknown> => {
    const source = found.handler(parsed, context)
    if (!isSource(source)) throw new AppError('internal', `${found.name} did not return a stream.`)
    return source
  }
  const checking = checkStacks(found.method, parsed, context)
  return {
    method: found.method,
    source: checking === null ? open() : after(checking, open),
    strip: (item) => shownTo(context, found, parsed, stripped(found, item)),
  }
}

/** Opens the stream only after the access check has passed. */
function after(checking: Promise<void>, open: () => AsyncIterable<unknown>): AsyncIterable<unknown> {
  // Avoids an unhandled rejection if the check fails before the stream is read.
  checking.catch(() => {})
  return {
    async *[Symbol.asyncIterator]() {
      await checking
      yield* open()
    },
  }
}

const refusedToStacks = (): AppError =>
  new AppError('access.denied', `${beyondStacks}.`, { hint: 'Your token is limited to specific stacks.' })

/** Returns null if no cluster lookup is needed. Errors: `access.denied`, or `engine.notFound` for other stacks. */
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

/** Errors: `input.invalid`, and `access.denied` or `connection.notFound` if the token lacks access. */
function parseInput(
  { kind, input: schema, rules }: Method,
  input: unknown,
  { caller: { access } }: HandlerContext,
): unknown {
  const role = rules.role ?? (kind === 'command' ? 'operator' : 'viewer')
  // Check the role first, so that unauthorized callers learn nothing from validation errors.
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

/** Makes an error safe to show. Anything but an AppError is a bug, so its message is left out of the response. */
export function asAppError(error: unknown, about: string): AppError {
  if (error instanceof AppError) return error
  return new AppError('internal', `Swarmdeck failed unexpectedly in ${about}.`, { cause: error })
}

/** Builds a typed client from untyped `call` and `listen` functions. */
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
  // The object is built from the contract's keys, which TypeScript cannot infer.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  return Object.fromEntries(domains) as Client<C>
}
