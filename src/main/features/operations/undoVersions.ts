// Reads the ID and version of each object that an undo would change.
import { hash } from 'node:crypto'
import { getAffectedResources, type Action } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { getPath, textOf } from '#shared/util/json.ts'
import { listRawObjects, type SwarmObjectKind } from '#core/docker/api/objects.ts'
import type { Engine } from '#core/docker/engine.ts'
import { orNull } from '#core/docker/notFound.ts'
import { inspectNetwork } from '#core/state/read/networkDetails.ts'
import { getNode } from '#core/state/read/nodes.ts'
import { rawService } from '#core/state/read/rawService.ts'
import { inspectObject } from '#core/state/read/secretsAndConfigs.ts'
import { inspectService } from '#core/state/read/services.ts'
import { readPreviousSpec, serializeVersion } from '../services/index.ts'

/** Maps an object, such as `service web`, to a hash of its ID and settings. A missing object has no entry. */
export type Versions = ReadonlyMap<string, string>

export async function readVersions(
  { target, undo }: Pick<Operation, 'target'> & { readonly undo: Action },
  engine: Engine,
  signal: AbortSignal,
): Promise<Versions> {
  // Docker's own version numbers do not work here, because each status report raises them.
  const describe = async (kind: SwarmObjectKind, raw: unknown): Promise<[string, unknown]> => {
    if (kind === 'network') return [`network ${textOf(getPath(raw, 'Name'))}`, getPath(raw, 'Id')]
    const name = `${kind} ${textOf(getPath(raw, 'Spec', 'Name'))}`
    if (kind !== 'service') return [name, [getPath(raw, 'ID'), getPath(raw, 'Spec', 'Labels')]]
    const service = rawService.parse(raw)
    // A change that was reverted later, such as a backup's stop, still replaces the rollback's target.
    const previous = undo.kind === 'service.rollback' && (await readPreviousSpec(engine, service, signal))
    return [name, [service.ID, serializeVersion(service.Spec), previous && serializeVersion(previous)]]
  }
  const readAll = async (kind: SwarmObjectKind, stack: string) => {
    const found = await listRawObjects(engine, kind, signal, {
      filters: { label: [`${STACK_LABEL}=${stack}`] },
    })
    return Promise.all(found.map((raw) => describe(kind, raw)))
  }
  const readOne = async (kind: SwarmObjectKind, request: Promise<unknown>) => {
    const raw = await orNull(request)
    return raw === null ? [] : [await describe(kind, raw)]
  }
  const read = async (kind: string, name: string): Promise<Array<[string, unknown]>> => {
    switch (kind) {
      case 'service':
        return readOne(kind, inspectService(engine, name, signal))
      case 'secret':
      case 'config':
        return readOne(kind, inspectObject(engine, kind, name, signal))
      case 'network':
        return readOne(kind, inspectNetwork(engine, name, signal))
      case 'stack': {
        const kinds = undo.kind === 'stack.remove' ? STACK_MEMBERS : (['service'] as const)
        return (await Promise.all(kinds.map((each) => readAll(each, name)))).flat()
      }
      case 'node': {
        // Deploys label nodes too, and the undo of a label change checks its own labels.
        const { hostname, role, availability } = await getNode(engine, target.id ?? name, signal)
        return [[`node ${hostname}`, [role, availability]]]
      }
      default:
        return []
    }
  }
  const objects = getAffectedResources([undo]) ?? [{ kind: target.kind, id: target.name }]
  const entries = (await Promise.all(objects.map(({ kind, id }) => read(kind, id)))).flat()
  return new Map(entries.map(([name, version]) => [name, hash('sha256', JSON.stringify(version))]))
}

const STACK_MEMBERS = ['service', 'secret', 'config', 'network'] as const
