// REST: volumes on all nodes that can be reached, and shares. What changes volumes answers when it has ended on every node.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { action } from '../../../shared/actions/index.ts'
import { cifsShare, nfsShare, sharePassword, type ShareTest } from '../../../shared/model/share.ts'
import type { VolumesReading } from '../../../shared/model/volume.ts'
import { parseShareAddress } from '../../../shared/storage/parseShareAddress.ts'
import { shareOptions } from '../../../shared/storage/shareOptions.ts'
import { ended } from './ended.ts'
import { nodeIds, unreachedOf } from './nodes.ts'
import { checked, chosenConnection, created, data, type RestRequest, type Route } from './route.ts'

const all = '/api/swarm/volumes'

const volumeBody = z.object({
  name: z.unknown(),
  driver: z.unknown().optional(),
  options: z.unknown().optional(),
  labels: z.unknown().optional(),
  profile: z.unknown().optional(),
  /** By id or host name; all ready ones where left out. */
  nodes: z.array(z.string()).optional(),
  /** In the place of `options`. */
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

/** `server` may be a whole address. Fields that are given separately take precedence over its options. */
function splitAddress(kind: 'nfs' | 'cifs', body: unknown): unknown {
  const given = withServer.safeParse(body).data
  const parsed = given === undefined ? null : parseShareAddress(given.server)
  if (given === undefined || parsed === null) return body
  const { kind: found, ...fields } = parsed
  const pathField = kind === 'nfs' ? 'path' : 'share'
  if (found !== kind)
    throw new AppError(
      'input.invalid',
      `This address is for ${found.toUpperCase()}, not ${kind.toUpperCase()}.`,
      { field: 'server' },
    )
  if (given[pathField] !== undefined)
    throw new AppError('input.invalid', `The address already includes the ${pathField}.`, {
      field: pathField,
    })
  return { ...fields, ...given, server: fields.server }
}

export const volumeRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: all,
    run: async (request) => {
      const { volumes, nodes } = await readAll(request, saysYes(request.query.get('sizes')))
      return { kind: 'data', data: volumes, beside: { unreached: unreachedOf(nodes) } }
    },
  },
  {
    method: 'POST',
    path: all,
    run: async (request) => {
      const { nfs, cifs, nodes, options, ...rest } = checked(volumeBody, {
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
        throw new AppError('input.invalid', 'Give one of nfs, cifs and options.', { field: 'options' })
      const ids = await nodeIds(request, nodes)
      const wish = checked(action, { ...rest, kind: 'volume.create', options: given, nodes: ids })
      return created(await ended(request, wish))
    },
  },
  {
    method: 'POST',
    path: `${all}/test-nfs`,
    run: async (request) => {
      // Other words for `path` and `extra`.
      const { export: path, options: extra, ...body } = request.body
      const given = {
        ...(path === undefined ? {} : { path }),
        ...(extra === undefined ? {} : { extra }),
        ...body,
      }
      const { image, nodes, createFolder, ...nfs } = checked(testBody, splitAddress('nfs', given))
      const { client, signal } = request
      const connectionId = await chosenConnection(request)
      const chosen = image ?? (await client.volumes.image({ connectionId }, { signal })).image
      const input = {
        connectionId,
        share: { kind: 'nfs', ...nfs } as const,
        image: chosen,
        createFolder,
        ...(nodes === undefined ? {} : { nodes: await nodeIds(request, nodes) }),
      }
      let last: ShareTest | null = null
      for await (const each of client.volumes.test(input, { signal })) last = each
      if (last?.error) throw AppError.fromData(last.error)
      return data(last)
    },
  },
  {
    method: 'DELETE',
    path: `${all}/:volume`,
    run: async (request) => {
      const name = request.param('volume')
      const node = request.query.get('node')
      const { volumes, nodes } = await readAll(request, false)
      const on = volumes
        .filter((each) => each.name === name)
        .flatMap((each) => each.on)
        .filter((each) => node === null || each.nodeId === node || each.hostname === node)
      const asked = nodes.find(({ nodeId, hostname }) => nodeId === node || hostname === node)
      if (asked?.error) throw AppError.fromData(asked.error)
      if (on.length === 0) {
        const unread = nodes.filter(({ state }) => state === 'failed').map(({ hostname }) => hostname)
        const but =
          unread.length === 0 ? '' : ` (not asked, since they cannot be reached: ${unread.join(', ')})`
        throw new AppError('engine.notFound', `No node has a volume ${name}${but}.`)
      }
      const places = on.map(({ nodeId }) => ({ node: nodeId, name }))
      const force = saysYes(request.query.get('force'))
      const operation = await ended(request, { kind: 'volume.remove', volumes: places, force })
      // They may have one, too.
      return { kind: 'data', data: operation, beside: { unreached: node === null ? unreachedOf(nodes) : [] } }
    },
  },
]

/** `?x`, `?x=true`, `?x=1`. */
const saysYes = (given: string | null): boolean => given === '' || given === 'true' || given === '1'

async function readAll(request: RestRequest, sizes: boolean): Promise<VolumesReading> {
  const { client, signal } = request
  const connectionId = await chosenConnection(request)
  let last: VolumesReading | null = null
  for await (const each of client.volumes.read({ connectionId, sizes }, { signal })) last = each
  if (last === null) throw new AppError('internal', 'The volumes were not read.')
  return last
}
