// REST: secrets, configs and networks. What secrets hold goes in and never comes out.
import { AppError } from '../../../shared/errors.ts'
import { action } from '../../../shared/actions/index.ts'
import type { ObjectKind } from '../../../shared/model/swarmObject.ts'
import { atField, ended } from './ended.ts'
import {
  checked,
  chosenConnection,
  created,
  data,
  type RestAnswer,
  type RestRequest,
  type Route,
} from './route.ts'

/** A config holds up to 1000 KiB, which base64 or JSON's escapes make longer; bytes. */
const longestBody = 4 * 1024 * 1024
/** Services take a new version one after the other, each with its own pace of updates. */
const rotationSeconds = 15 * 60

type Given = Readonly<Record<string, unknown>>

const act = (request: RestRequest, wish: Given): Promise<unknown> => ended(request, checked(action, wish), 0)

/** `text` as it stands, `base64`, or `generate` with a length; one of them. */
function dataOf({ text, base64, generate }: Given): unknown {
  const given = [text, base64, generate].filter((each) => each !== undefined)
  if (given.length > 1) {
    throw new AppError('input.invalid', 'Give one of text, base64 and generate.', { field: 'text' })
  }
  if (text !== undefined) return { from: 'text', text }
  if (base64 !== undefined) return { from: 'base64', text: base64 }
  if (generate === undefined) {
    throw new AppError('input.invalid', 'Give what it is to hold: text, base64 or generate.', {
      field: 'text',
    })
  }
  const how = typeof generate === 'number' ? { length: generate } : generate
  return { ...(typeof how === 'object' ? how : {}), from: 'generated' }
}

/** A version that is there has its value already. */
function versionAlone({ version, text, base64, generate }: Given): unknown {
  if ([text, base64, generate].every((each) => each === undefined)) return version
  throw new AppError('input.invalid', 'Give a version that is there, or a new value, not both.', {
    field: 'version',
  })
}

/** A driver knows the value itself; configs have none. */
function hasDriver(kind: ObjectKind, { driver, text, base64, generate }: Given): boolean {
  if (driver === undefined) return false
  if (kind === 'config')
    throw new AppError('input.invalid', 'Only secrets have a driver.', { field: 'driver' })
  if ([text, base64, generate].every((each) => each === undefined)) return true
  throw new AppError('input.invalid', 'The driver knows the value: give either of them.', { field: 'driver' })
}

/** A fault of the value is told at the script's own field. */
function atTheScriptsField(body: Given, error: unknown): unknown {
  if (!(error instanceof AppError) || error.field === undefined) return error
  const field = body['base64'] !== undefined ? 'base64' : body['generate'] !== undefined ? 'generate' : 'text'
  return atField(error, error.field.replace(/^(?:action\.)?data(?:\.text)?/, field))
}

const without = (body: Given, ...names: readonly string[]): Given =>
  Object.fromEntries(Object.entries(body).filter(([name]) => !names.includes(name)))

async function make(request: RestRequest, kind: ObjectKind): Promise<RestAnswer> {
  const { body } = request
  try {
    const value = hasDriver(kind, body) ? { from: 'hidden' } : dataOf(body)
    const rest = without(body, 'text', 'base64', 'generate')
    return created(await act(request, { ...rest, kind: `${kind}.create`, data: value }))
  } catch (error) {
    throw atTheScriptsField(body, error)
  }
}

async function rotate(request: RestRequest, kind: ObjectKind): Promise<RestAnswer> {
  const { body, param } = request
  try {
    const value = body['version'] === undefined ? dataOf(body) : { from: 'version', name: versionAlone(body) }
    const rest = without(body, 'text', 'base64', 'generate', 'version')
    const wish = { ...rest, kind: `${kind}.rotate`, [kind]: param('object'), data: value }
    return data(await ended(request, checked(action, wish), rotationSeconds))
  } catch (error) {
    throw atTheScriptsField(body, error)
  }
}

const routesOf = (kind: ObjectKind): readonly Route[] => {
  const all = `/api/swarm/${kind}s`
  const one = `${all}/:object`
  return [
    {
      method: 'GET',
      path: all,
      run: async (request) => {
        const { client, signal } = request
        const connectionId = await chosenConnection(request)
        const list = kind === 'secret' ? client.secrets.list : client.configs.list
        return data(await list({ connectionId }, { signal }))
      },
    },
    { method: 'POST', path: all, longestBody, run: (request) => make(request, kind) },
    {
      method: 'GET',
      path: one,
      run: async (request) => {
        const { client, signal, param } = request
        const connectionId = await chosenConnection(request)
        if (kind === 'secret')
          return data(await client.secrets.get({ connectionId, secret: param('object') }, { signal }))
        const asked = { connectionId, config: param('object') }
        const [config, { base64 }] = await Promise.all([
          client.configs.get(asked, { signal }),
          client.configs.read(asked, { signal }),
        ])
        return data({ ...config, base64 })
      },
    },
    {
      method: 'DELETE',
      path: one,
      run: async (request) =>
        data(await act(request, { kind: `${kind}.remove`, [`${kind}s`]: [request.param('object')] })),
    },
    {
      method: 'PUT',
      path: `${one}/labels`,
      run: async (request) =>
        data(
          await act(request, { ...request.body, kind: `${kind}.labels`, [kind]: request.param('object') }),
        ),
    },
    { method: 'POST', path: `${one}/rotate`, longestBody, run: (request) => rotate(request, kind) },
  ]
}

const networks = '/api/swarm/networks'

export const objectRoutes: readonly Route[] = [
  ...routesOf('secret'),
  ...routesOf('config'),
  {
    method: 'POST',
    path: networks,
    run: async (request) => created(await act(request, { ...request.body, kind: 'network.create' })),
  },
  {
    method: 'GET',
    path: `${networks}/:network`,
    run: async (request) => {
      const { client, signal, param } = request
      const connectionId = await chosenConnection(request)
      return data(await client.networks.get({ connectionId, network: param('network') }, { signal }))
    },
  },
  {
    method: 'DELETE',
    path: `${networks}/:network`,
    run: async (request) =>
      data(await act(request, { kind: 'network.remove', network: request.param('network') })),
  },
]
