// Compares two revisions of a stack by the Docker specs that their files produce, so that differences in YAML
// formatting are ignored.
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { PlanItem, StackSource } from '#shared/model/swarm/stack.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { stackRequests, type Json, type StackRequests } from '#core/compose/buildDeployRequests.ts'
import {
  canonicalizeSpec,
  diffFields,
  serviceFields,
  type Fields,
  type FieldValue,
} from '../../services/index.ts'
import { recordOf, stableStringify, textOf } from '#shared/util/json.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { networkFields } from '../model/networkFields.ts'
import { findDesiredVolumes } from '../model/desiredVolumes.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'

/** Convert both revisions with the same API version, so that only changes to the files show up. */
const apiVersion = '1.51'
const noNames: ReadonlyMap<string, string> = new Map()

/** Converts Compose files to Docker API requests. Returns null if the files are invalid. */
export function loadStackRequests(source: StackSource, stack: string): StackRequests | null {
  const { file } = loadStack(source)
  return file === null ? null : toStackRequests(file, stack)
}

export const toStackRequests = (file: ComposeFile, stack: string): StackRequests =>
  stackRequests(file, stack, apiVersion)

/**
 * Objects only in `right` are marked `create`, and objects only in `left` are marked `remove`. For each field,
 * `now` is the value in `left` and `after` is the value in `right`.
 */
export function compareRequests(left: StackRequests, right: StackRequests): PlanItem[] {
  const [a, b] = [indexObjects(left), indexObjects(right)]
  return [...new Set([...b.keys(), ...a.keys()])].flatMap((key) => {
    const [before, after] = [a.get(key), b.get(key)]
    const either = after ?? before
    if (either === undefined) return []
    const { fields, count } = diffFields(before?.fields ?? new Map(), after?.fields ?? new Map(), undefined)
    const verb =
      before === undefined
        ? 'create'
        : after === undefined
          ? 'remove'
          : fields.length > 0
            ? 'update'
            : 'leave'
    return [
      {
        kind: either.kind,
        name: either.name,
        id: null,
        verb,
        restarts: false,
        tasks: 0,
        fields,
        fieldCount: count,
        note: '',
      },
    ]
  })
}

interface StackObject {
  readonly kind: PlanItem['kind']
  readonly name: string
  readonly fields: Fields
}

function indexObjects(requests: StackRequests): ReadonlyMap<string, StackObject> {
  const objects: StackObject[] = [
    ...requests.services.map(({ name, spec }) => ({
      kind: 'service' as const,
      name,
      fields: serviceFields(canonicalizeSpec(spec, noNames)),
    })),
    ...requests.networks.map(({ name, body }) => ({
      kind: 'network' as const,
      name,
      fields: new Map(networkFields(body).map(([field, shown]) => [field, toFieldValue(shown)])),
    })),
    ...(['secret', 'config'] as const).flatMap((kind) =>
      (kind === 'secret' ? requests.secrets : requests.configs).map(({ name, body }) => ({
        kind,
        name,
        fields: objectFields(kind, body),
      })),
    ),
    ...findDesiredVolumes(requests.services).map(({ name, asked }) => ({
      kind: 'volume' as const,
      name,
      fields: new Map(
        Object.entries(asked ?? { external: 'true' }).map(([field, shown]) => [field, toFieldValue(shown)]),
      ),
    })),
  ]
  return new Map(objects.map((object) => [`${object.kind} ${object.name}`, object]))
}

const toFieldValue = (shown: string): FieldValue => ({ shown, compare: shown })

/** A config's content is shown as its size. A secret's content is not stored, so it cannot be compared. */
function objectFields(kind: 'secret' | 'config', body: Json): Fields {
  const fields = new Map<string, FieldValue>(
    Object.entries(recordOf(body['Labels']))
      .filter(([key]) => key !== STACK_LABEL)
      .map(([key, value]) => [`labels.${key}`, toFieldValue(String(value))]),
  )
  const data = textOf(body['Data'])
  if (kind === 'config')
    fields.set('content', {
      shown: formatPreciseBytes(Buffer.from(data, 'base64').length),
      compare: stableStringify(data),
    })
  return fields
}
