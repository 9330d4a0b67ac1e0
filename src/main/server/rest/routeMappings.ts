// Maps a REST route to an RPC method or an action. Each path parameter is passed as the input field with the
// same name.
import { z } from 'zod'
import { action, type ActionKind } from '#shared/actions/index.ts'
import type { Contract, Method, OutputOf } from '#shared/contract/defineMethod.ts'
import { contract, type AppContract } from '#shared/contract/index.ts'
import { getPath, isRecord, type Json } from '#shared/util/json.ts'
import { firstOf } from '#shared/util/streams.ts'
import { operationQuery, operationResult, runAction } from './runActionAndWait.ts'
import { connectionQuery, parseInput, resolveConnection, type RestRequest } from './request.ts'
import { data } from './response.ts'
import type { Handler, HandlerFactory } from './route.ts'

type ResultField<M> = M extends Method ? keyof OutputOf<M> & string : never

interface CallOptions<M> extends Pick<Handler, 'status'> {
  /** The schema of the request body. If omitted, the body is ignored. */
  readonly body?: z.ZodType<Json>
  /** Input fields that have the same value for every request. */
  readonly fixed?: Json
  /** If set, the response contains only this field of the method's result. */
  readonly pick?: ResultField<M>
  /**
   * Cancels the call if the client disconnects. Only methods that make changes need this option, because
   * reads are always canceled.
   */
  readonly cancelable?: true
}

/**
 * Maps a route to an RPC method. Passes `connectionId` if the method accepts it. If the method returns a
 * stream, the response is its first value.
 */
export function call<D extends keyof AppContract, N extends keyof AppContract[D] & string>(
  domain: D,
  name: N,
  { fixed, pick, cancelable, ...options }: CallOptions<AppContract[D][N]> = {},
): HandlerFactory {
  const { kind, input: schema, output } = getMethod(contract, domain, name)
  const needsConnection = schema instanceof z.ZodObject && 'connectionId' in schema.shape
  return (params) => {
    if (schema instanceof z.ZodObject) assertFields(`${domain}.${name}`, schema.shape, params)
    return {
      ...options,
      result: getResultSchema(output, pick),
      ...(needsConnection && { query: connectionQuery }),
      async run(request) {
        const input = {
          ...(options.body && parseInput(options.body, request.body)),
          ...fixed,
          ...readParams(request, params),
          ...(needsConnection && { connectionId: await resolveConnection(request) }),
        }
        const method = getPath(request.client, domain, name)
        if (typeof method !== 'function') throw new Error(`The client has no method ${domain}.${name}.`)
        const pending: unknown = Reflect.apply(method, undefined, [
          schema instanceof z.ZodVoid ? undefined : input,
          kind !== 'command' || cancelable ? { signal: request.signal } : {},
        ])
        const result = await (isStream(pending) ? firstOf(pending) : pending)
        return data(pick === undefined ? result : getPath(result, pick))
      },
    }
  }
}

interface ActOptions extends Pick<Handler, 'status'> {
  /** How long to wait for the action to finish if the request has no `wait` parameter. */
  readonly waitSeconds?: number
  readonly ignoreBody?: true
  /** Runs before the input is validated. */
  readonly precondition?: (request: RestRequest) => Promise<unknown>
}

/** Maps a route to an action. The action's fields come from the path parameters and the request body. */
export function act(
  kind: ActionKind,
  { waitSeconds, ignoreBody, precondition, ...options }: ActOptions = {},
): HandlerFactory {
  return (params) => {
    const fields = actionFields(kind, ...params)
    return {
      ...options,
      query: operationQuery,
      result: operationResult,
      ...(!ignoreBody && { body: z.object(fields) }),
      async run(request) {
        await precondition?.(request)
        const input = { ...(!ignoreBody && request.body), kind, ...readParams(request, params) }
        return data(await runAction(request, parseInput(action, input), waitSeconds))
      },
    }
  }
}

/** The field schemas of an action, except for `kind` and the omitted fields. */
export function actionFields(kind: ActionKind, ...omitted: readonly string[]): z.ZodRawShape {
  const fields: z.ZodRawShape = action.options.find(({ shape }) => shape.kind.value === kind)?.shape ?? {}
  assertFields(kind, fields, omitted)
  return Object.fromEntries(
    Object.entries(fields).filter(([name]) => name !== 'kind' && !omitted.includes(name)),
  )
}

function getResultSchema(output: unknown, pick: string | undefined): z.ZodType {
  const schema = pick === undefined ? output : getPath(output, 'shape', pick)
  if (schema instanceof z.ZodVoid) return z.null()
  if (schema instanceof z.ZodType) return schema
  throw new Error(`The result has no field "${pick}".`)
}

function assertFields(owner: string, fields: object, names: readonly string[]): void {
  const missing = names.find((name) => !(name in fields))
  if (missing !== undefined) throw new Error(`${owner} has no input field "${missing}".`)
}

function getMethod(methods: Contract, domain: string, name: string): Method {
  const method = methods[domain]?.[name]
  if (method === undefined) throw new Error(`The contract has no method ${domain}.${name}.`)
  return method
}

const readParams = ({ param }: RestRequest, names: readonly string[]): Json =>
  Object.fromEntries(names.map((name) => [name, param(name)]))

const isStream = (value: unknown): value is AsyncIterable<unknown> =>
  isRecord(value) && Symbol.asyncIterator in value
