import { z } from 'zod'
import { action } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { cifsShare, nfsShare, sharePassword } from '#shared/model/data/networkShare.ts'
import type { VolumeInventory } from '#shared/model/data/volume.ts'
import { parseShareAddress } from '#shared/storage/parseShareAddress.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import { lastOf } from '#shared/util/streams.ts'
import { actionFields } from '../routeMappings.ts'
import { LONG_WAIT_SECONDS, operationQuery, operationResult, runAction } from '../runActionAndWait.ts'
import { connectionQuery, parseInput, parseQuery, resolveConnection, type RestRequest } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'
import { listUnreached, resolveNodeIds, unreachedNodes } from './nodes.ts'

const volumeBody = z.object({
  name: z.unknown(),
  driver: z.unknown().optional(),
  options: z.unknown().optional(),
  labels: z.unknown().optional(),
  profile: z.unknown().optional(),
  createFolder: z.unknown().optional(),
  image: z.unknown().optional(),
  /** IDs or hostnames. Defaults to all ready nodes. */
  nodes: z.array(z.string()).optional(),
  /** `nfs` and `cifs` describe a network share. Either one can be used instead of raw driver `options`. */
  nfs: nfsShare.omit({ kind: true }).optional(),
  cifs: cifsShare
    .omit({ kind: true })
    .extend({ password: sharePassword.default('') })
    .optional(),
})
const testBody = nfsShare.omit({ kind: true }).extend({
  image: z.string().trim().min(1).optional(),
  nodes: z.array(z.string()).optional(),
  createFolder: z.boolean().optional(),
})

const withServer = z.looseObject({ server: z.string() })

/**
 * If `server` holds a full address such as `nas:/data`, splits the address into separate fields. Other fields
 * in the body override the options in the address.
 */
function splitAddress(kind: 'nfs' | 'cifs', body: unknown): unknown {
  const given = withServer.safeParse(body).data
  const parsed = given === undefined ? null : parseShareAddress(given.server)
  if (given === undefined || parsed === null) return body
  const { kind: parsedKind, ...fields } = parsed
  const pathField = kind === 'nfs' ? 'path' : 'share'
  if (parsedKind !== kind)
    throw new AppError(
      'input.invalid',
      `This address is for ${parsedKind.toUpperCase()}, not ${kind.toUpperCase()}.`,
      { field: 'server' },
    )
  if (given[pathField] !== undefined)
    throw new AppError('input.invalid', `The address already includes the ${pathField}.`, {
      field: pathField,
    })
  return { ...fields, ...given, server: fields.server }
}

const flag = z
  .string()
  .default('false')
  .transform((text) => ['', 'true', '1'].includes(text))
const listQuery = connectionQuery.extend({ sizes: flag })

export const list: Handler = {
  query: listQuery,
  result: contract.volumes.read.output.shape.volumes,
  extra: { unreached: unreachedNodes },
  async run(request) {
    const { volumes, nodes } = await readAll(request, parseQuery(listQuery, request).sizes)
    return data(volumes, { unreached: listUnreached(nodes) })
  },
}

export const create: Handler = {
  query: operationQuery,
  body: volumeBody.extend(actionFields('volume.create', 'nodes', 'options')),
  status: 201,
  result: operationResult,
  async run(request) {
    const { nfs, cifs, nodes, options, ...rest } = parseInput(volumeBody, {
      ...request.body,
      nfs: splitAddress('nfs', request.body['nfs']),
      cifs: splitAddress('cifs', request.body['cifs']),
    })
    const given =
      nfs !== undefined
        ? shareOptions({ kind: 'nfs', ...nfs })
        : cifs !== undefined
          ? shareOptions({ kind: 'cifs', ...cifs }, cifs.password)
          : (options ?? {})
    if ([nfs, cifs, options].filter((each) => each !== undefined).length > 1)
      throw new AppError('input.invalid', 'Specify only one of “nfs”, “cifs” or “options”.', {
        field: 'options',
      })
    const ids = await resolveNodeIds(request, nodes)
    const input = parseInput(action, { ...rest, kind: 'volume.create', options: given, nodes: ids })
    return data(await runAction(request, input, LONG_WAIT_SECONDS))
  },
}

export const testNfs: Handler = {
  query: connectionQuery,
  body: testBody
    .partial({ path: true })
    .extend({ export: testBody.shape.path.optional(), options: testBody.shape.extra }),
  result: contract.volumes.test.output,
  async run(request) {
    // `export` is an alias of `path`, and `options` is an alias of `extra`.
    const { export: path, options: extra, ...body } = request.body
    const given = {
      ...(path === undefined ? {} : { path }),
      ...(extra === undefined ? {} : { extra }),
      ...body,
    }
    const { image, nodes, createFolder, ...nfs } = parseInput(testBody, splitAddress('nfs', given))
    const { client, signal } = request
    const connectionId = await resolveConnection(request)
    const testImage = image ?? (await client.volumes.image({ connectionId }, { signal })).image
    const input = {
      connectionId,
      share: { kind: 'nfs', ...nfs } as const,
      image: testImage,
      createFolder,
      ...(nodes === undefined ? {} : { nodes: await resolveNodeIds(request, nodes) }),
    }
    const result = await lastOf(client.volumes.test(input, { signal }))
    if (result.error) throw AppError.fromData(result.error)
    return data(result)
  },
}

const removeOptions = z.object({ node: z.string().optional(), force: flag })

export const remove: Handler = {
  query: operationQuery.extend(removeOptions.shape),
  result: operationResult,
  extra: { unreached: unreachedNodes },
  async run(request) {
    const name = request.param('volume')
    const { node = null, force } = parseQuery(removeOptions, request)
    const { volumes, nodes } = await readAll(request, false)
    const locations = volumes
      .filter((each) => each.name === name)
      .flatMap((each) => each.on)
      .filter((each) => node === null || each.nodeId === node || each.hostname === node)
    const requestedNode = nodes.find(({ nodeId, hostname }) => nodeId === node || hostname === node)
    if (requestedNode?.error) throw AppError.fromData(requestedNode.error)
    if (locations.length === 0) {
      const unreachable = nodes.filter(({ state }) => state === 'failed').map(({ hostname }) => hostname)
      const caveat =
        unreachable.length === 0 ? '' : ` (unreachable nodes were not checked: ${unreachable.join(', ')})`
      throw new AppError('engine.notFound', `No node has a volume named ${name}${caveat}.`)
    }
    const targets = locations.map(({ nodeId }) => ({ node: nodeId, name }))
    const operation = await runAction(
      request,
      { kind: 'volume.remove', volumes: targets, force },
      LONG_WAIT_SECONDS,
    )
    // List the unreachable nodes in the response, because they may still have the volume.
    return data(operation, { unreached: node === null ? listUnreached(nodes) : [] })
  },
}

async function readAll(request: RestRequest, sizes: boolean): Promise<VolumeInventory> {
  const { client, signal } = request
  const connectionId = await resolveConnection(request)
  return lastOf(client.volumes.read({ connectionId, sizes }, { signal }))
}
