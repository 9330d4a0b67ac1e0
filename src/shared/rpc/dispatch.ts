// Routes a call to its handler. It validates the input, checks access, and removes response fields that the
// contract does not declare. IPC, WebSocket and REST calls all pass through this module, which is the only
// place where calls are untyped.
import { assertAccess } from '../access/access.ts'
import { maskForViewer } from '../access/maskForViewer.ts'
import type { Contract, Method, Stream } from '../contract/defineMethod.ts'
import type { Client, Handlers, HandlerContext } from '../contract/index.ts'
import { AppError } from '../errors.ts'
import { allStacksRequiredMessage } from '../access/stackScope.ts'
import { abortable } from './flowControl.ts'
import { stripResponse, stripResponseInBatches } from './stripUndeclaredFields.ts'

/** A handler whose input and output are validated at run time against the method's schemas. */
type UntypedHandler = (input: unknown, context: HandlerContext) => unknown

export interface FoundMethod {
  readonly name: string
  readonly method: Method
  readonly handler: UntypedHandler
}

/**
 * Looks up a method by its full name, such as `services.list`.
 * Throws AppError `rpc.unknownMethod` if the contract has no such method. Inherited properties
 * such as `constructor` never match.
 */
export function findMethod<C extends Contract>(
  contract: C,
  handlers: Handlers<C>,
  name: string,
): FoundMethod {
  const [domain, verb, ...rest] = name.split('.')
  const method = rest.length > 0 ? undefined : getOwnProperty(getOwnProperty(contract, domain), verb)
  const handler = getOwnProperty(getOwnProperty(handlers, domain), verb)
  if (!isMethod(method) || !isHandler(handler)) {
    throw new AppError('rpc.unknownMethod', `There is no method ${name.slice(0, 80)}.`)
  }
  return { name, method, handler }
}

function getOwnProperty(record: unknown, key: string | undefined): unknown {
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
  const accessCheck = checkStacks(found.method, parsed, context)
  if (accessCheck !== null) await abortable(accessCheck, context.signal)
  const response = await abortable(Promise.resolve(found.handler(parsed, context)), context.signal)
  return filterForCaller(
    context,
    found,
    parsed,
    await stripResponseInBatches(found, response, context.signal),
  )
}

export interface OpenStream {
  readonly method: Stream
  readonly source: AsyncIterable<unknown>
  /** Reduces an item to the fields that the caller may see. */
  readonly strip: (item: unknown) => unknown
}

/**
 * Throws AppError `input.invalid` if the input does not match the schema. Errors from the
 * handler are rethrown.
 */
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
  const accessCheck = checkStacks(found.method, parsed, context)
  return {
    method: found.method,
    source: accessCheck === null ? open() : openAfterCheck(accessCheck, open),
    strip: (item) => filterForCaller(context, found, parsed, stripResponse(found, item)),
  }
}

/** Opens the stream only after the access check has passed. */
function openAfterCheck(
  accessCheck: Promise<void>,
  open: () => AsyncIterable<unknown>,
): AsyncIterable<unknown> {
  // Avoids an unhandled rejection if the check fails before the stream is read.
  accessCheck.catch(() => {})
  return {
    async *[Symbol.asyncIterator]() {
      await accessCheck
      yield* open()
    },
  }
}

const stackScopeError = (): AppError =>
  new AppError('access.denied', `${allStacksRequiredMessage}.`, {
    hint: 'Your token is limited to specific stacks.',
  })

/**
 * Checks that a token limited to specific stacks may access the requested objects. Returns null if there is
 * nothing to check.
 * Throws AppError `access.denied` if the token lacks permission, and `engine.notFound` if an object
 * belongs to another stack.
 */
function checkStacks(
  { kind, rules }: Method,
  input: unknown,
  { caller: { access }, signal }: HandlerContext,
): Promise<void> | null {
  if (!access?.stacks || rules.stacks?.about === undefined) return null
  const subject = rules.stacks.about(input)
  if (subject === null) throw stackScopeError()
  if (subject.length === 0) return null
  const id = getOwnProperty(input, 'connectionId')
  const mode = kind === 'command' || rules.stacks.toChange === true ? 'change' : 'see'
  return access.stacks.check(typeof id === 'string' ? id : null, subject, mode, signal)
}

/** Throws AppError `input.invalid` if the input does not match the schema. See `assertAccess` for access errors. */
function parseInput(
  { kind, input: schema, rules }: Method,
  input: unknown,
  { caller: { access } }: HandlerContext,
): unknown {
  const role = rules.role ?? (kind === 'command' ? 'operator' : 'viewer')
  // Check the role first, so that unauthorized callers learn nothing from validation errors.
  if (access !== undefined) assertAccess({ role, clusters: 'none' }, access)
  if (access?.stacks && rules.stacks === undefined) throw stackScopeError()
  const parsed = schema.safeParse(input)
  if (!parsed.success) throw AppError.fromZod(parsed.error)
  if (access === undefined) return parsed.data
  const connectionId = getOwnProperty(parsed.data, 'connectionId')
  assertAccess(
    {
      ...(typeof connectionId === 'string' && { clusters: [connectionId] }),
      ...rules,
      ...rules.needs?.(parsed.data, access.find),
    },
    access,
  )
  return parsed.data
}

function filterForCaller(
  { caller: { access } }: HandlerContext,
  { method: { rules } }: FoundMethod,
  input: unknown,
  response: unknown,
): unknown {
  if (access === undefined) return response
  const visible = rules.show === undefined ? response : rules.show(response, access)
  const scoped =
    access.stacks && rules.stacks?.show ? rules.stacks.show(visible, access.stacks, input) : visible
  return rules.isVerbatim === true ? scoped : maskForViewer(scoped, access)
}

/**
 * Converts an error to an AppError that is safe to send to the client. Anything that is not already an
 * AppError indicates a bug and gets a generic message.
 */
export function asAppError(error: unknown, subject: string): AppError {
  if (error instanceof AppError) return error
  return new AppError('internal', `Swarmdeck failed unexpectedly in ${subject}.`, { cause: error })
}

/** Builds a typed client from untyped `call` and `listen` functions. */
export function buildTypedClient<C extends Contract>(
  contract: C,
  invoker: {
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
          ? invoker.listen(name, method, input, options?.signal)
          : invoker.call(name, method, input, options?.signal)
      return [verb, run] as const
    })
    return [domain, Object.fromEntries(verbs)] as const
  })
  // The object is built from the contract's keys, which TypeScript cannot infer.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  return Object.fromEntries(domains) as Client<C>
}
