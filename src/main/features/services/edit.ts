// Changes any number of a service's settings in one update. All other fields are preserved.
import type { Action, ActionOf } from '../../../shared/actions/index.ts'
import { meetsConstraints } from '../../../shared/swarm/constraintMatch.ts'
import { AppError } from '../../../shared/errors.ts'
import { stable, withAt } from '../../../shared/util/json.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import { serviceChange, type ServiceChange } from '../../../shared/model/serviceChange.ts'
import {
  isSameSetting,
  portsIn,
  settingIn,
  withSetting,
  type SpecNames,
} from '../../../shared/services/serviceSettings.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { defineAction, type PreviewBody } from '../../core/actions/define.ts'
import { imageOf, rawSpec, readService, replicasOf, type RawSpec } from '../../core/state/read/rawService.ts'
import { normalizeService } from '../../core/state/records/serviceRecord.ts'
import { parseImage } from '../../core/docker/imageReference.ts'
import { canonical, restartsTasks } from './canonical.ts'
import { fieldDiff } from './fieldDiff.ts'
import { findPlaces } from './findPlaces.ts'
import { serviceFields } from './serviceFields.ts'
import { movedMeanwhile } from './changeService.ts'
import { changeWithFile, previewWithFile } from './changeWithFile.ts'
import { portsTaken, portsUnanswered } from './create.ts'
import { chosenImage } from './image.ts'
import { pace, replacement } from './replacement.ts'
import { scalePreview } from './scale.ts'
import { liveTasks, placed, type ServiceScene } from './scene.ts'
import { specFacts } from './specFacts.ts'
import { namesFor } from './specNames.ts'

type EditAction = ActionOf<'service.edit'>

/**
 * Errors: `engine.conflict` if a setting no longer matches `from`, `input.invalid` for a missing network,
 * secret or config.
 */
export function editedSpec(spec: RawSpec, changes: readonly ServiceChange[], names: SpecNames): RawSpec {
  for (const change of changes) {
    if (change.from === undefined) continue
    const now = settingIn(spec, change, names)
    if (isSameSetting(change, now, change.from)) continue
    const field = 'name' in change ? `${change.field}.${change.name}` : change.field
    // An environment variable may be a password, so its value must not appear in the error.
    const inWords = (value: unknown): string =>
      change.field === 'env'
        ? 'a hidden value'
        : value === null
          ? 'not set'
          : typeof value === 'string'
            ? value
            : stable(value)
    throw movedMeanwhile(`${field} of ${spec.Name}`, change.from, now, inWords)
  }
  if (replicasOf(spec) === null && changes.some(({ field }) => field === 'replicas')) {
    throw new AppError(
      'input.invalid',
      `${spec.Name} is not a replicated service, so it has no replica count.`,
      {
        field: 'replicas',
      },
    )
  }
  return rawSpec.parse(
    changes.reduce((so: Readonly<Record<string, unknown>>, each) => withSetting(so, each, names), spec),
  )
}

/** Adds the previous value, which the equivalent Docker command needs for its removal flags. */
const withFrom = (change: ServiceChange, spec: RawSpec, names: SpecNames): ServiceChange =>
  serviceChange.safeParse({ ...change, from: settingIn(spec, change, names) }).data ?? change

/** Reverses the changes. Falls back to a rollback if that would lose something, such as mount options. */
function undoOf(
  { changes, stackFile }: Pick<EditAction, 'changes' | 'stackFile'>,
  before: RawSpec,
  after: RawSpec,
  names: SpecNames,
): Action {
  const service = before.Name
  const back = changes.toReversed().flatMap((each) => {
    const to = each.field === 'mounts' ? mountsBefore(each) : (each.from ?? null)
    return serviceChange.safeParse({ ...each, from: settingIn(after, each, names), to }).data ?? []
  })
  const isWhole = back.length === changes.length && isSame(editedSpec(after, back, names), before)
  if (!isWhole) return { kind: 'service.rollback', service }
  const [was, is] = [before, after].map((spec) => parseImage(imageOf(spec)).registry)
  // By the time of the undo, the service may no longer have credentials for the previous registry.
  return { kind: 'service.edit', service, changes: back, withRegistryAuth: was !== is, stackFile }
}

/** Links each original mount to its edited version, so that an undo preserves the mount options. */
const mountsBefore = ({ from, to }: Extract<ServiceChange, { field: 'mounts' }>) =>
  (from ?? []).map((mount) => {
    const later = to?.find(({ was }) => was === mount.target)
    return later === undefined ? mount : { ...mount, was: later.target }
  })

/** Ignores platforms, because they are looked up again with the image. */
const isSame = (one: RawSpec, other: RawSpec): boolean => {
  const [a, b] = [one, other].map((spec) =>
    stable(canonical(withAt(spec, ['TaskTemplate', 'Placement', 'Platforms'], undefined), new Map())),
  )
  return a === b
}

/** Throws the same errors as `applyEdits`. */
export function editPreview(action: EditAction, scene: ServiceScene, names: SpecNames): PreviewBody {
  const { service, raw, nodes, services } = scene
  const after = editedSpec(raw.Spec, action.changes, names)
  const will = { ...scene, service: normalizeService({ ...raw, Spec: after }) }
  const networks = new Map(names.networks.map(({ id, name }) => [id, name]))
  const [was, is] = [canonical(raw.Spec, networks), canonical(after, networks)]
  const { fields, count } = fieldDiff(serviceFields(was), serviceFields(is), undefined)
  const policy = specFacts(after).update
  const running = restartsTasks(was, is) ? liveTasks(scene.tasks).length : 0
  const [how = '', time = ''] = running === 0 ? [] : pace(running, policy).split('; ')
  const change = counted(fields.length, 'field changes', 'fields change')
  const stay = counted(count - fields.length, 'other field is unchanged', 'other fields are unchanged')
  const replicas = replicasOf(after)
  const touches = (field: ServiceChange['field']): boolean =>
    action.changes.some((each) => each.field === field)
  const fits = (node: SwarmNode | undefined): boolean =>
    node === undefined || meetsConstraints(node, will.service.constraints)
  const others = [...services.values()].filter(({ id }) => id !== service.id)
  // Swarm ignores a placement change as long as the task's node is still eligible.
  const moving =
    running > 0 ? [] : liveTasks(scene.tasks).filter(({ nodeId }) => !fits(nodes.get(nodeId ?? '')))
  const restarts =
    moving.length > 0
      ? counted(moving.length, 'task moves', 'tasks move')
      : running === 0
        ? 'No tasks restart'
        : `${counted(running, 'task restarts', 'tasks restart')}${how.replace(',', '')}`
  return {
    subject: service.name,
    title: `Update ${service.name}?`,
    intro: `${listed(fields.map(({ name }) => name))} ${fields.length === 1 ? 'changes' : 'change'}. ${restarts}${time === '' ? '' : `; ${time}`}.`,
    consequences: [
      ...(running === 0 ? [] : withoutPace(replacement(will, policy))),
      ...(moving.length === 0
        ? []
        : [
            consequence(
              'busy',
              `${counted(moving.length, 'task leaves its node', 'tasks leave their nodes')}.`,
              `${listed(moving.map((each) => placed(each, nodes)))}: the constraints no longer allow this placement.`,
            ),
          ]),
      ...(replicas !== null && touches('replicas')
        ? scalePreview({ kind: 'service.scale', service: service.name, replicas }, scene).consequences
        : []),
      ...findPlaces([{ name: service.name, spec: after }], [...nodes.values()]).map(({ message, hint }) =>
        consequence('bad', message, hint),
      ),
      ...(touches('ports')
        ? [...portsTaken(portsIn(after), others), ...portsUnanswered(portsIn(after), scene)]
        : []),
    ],
    settings: {
      headline: running === 0 && moving.length === 0 ? restarts : `${change}; ${restarts}`,
      detail: `${running === 0 ? change : `${time.charAt(0).toUpperCase()}${time.slice(1)}`}. ${stay}.`,
      changed: fields,
    },
    confirm: `Update ${service.name}`,
    destructive: replicas === 0 && touches('replicas'),
    typedName: null,
    note: 'Can be undone.',
  }
}

/** Drops the task count and pace, which the headline already shows. */
const withoutPace = ([tasks, ...others]: readonly Consequence[]): Consequence[] =>
  tasks === undefined ? [] : [tasks.detail === '' ? tasks : consequence(tasks.tone, tasks.detail), ...others]

export const edit = defineAction<'service.edit'>({
  preview: async (wish, asked) => {
    const names = await namesFor(asked.engine, wish.changes, asked.signal)
    return previewWithFile(
      asked,
      wish,
      (spec) => editedSpec(spec, wish.changes, names),
      (scene) => editPreview(wish, scene, names),
    )
  },
  run: async (wish, asked) => {
    const { engine, tools, signal } = asked
    const { changes, withRegistryAuth } = wish
    // Fail early if the service does not exist, before contacting a registry.
    await readService(engine, wish.service, signal)
    const names = await namesFor(engine, changes, signal)
    const image = changes.findLast((each) => each.field === 'image')?.to ?? null
    const since = (before: RawSpec) => changes.map((each) => withFrom(each, before, names))
    return changeWithFile(asked, wish, {
      apply: (spec) => editedSpec(spec, changes, names),
      image:
        image === null ? null : await chosenImage(engine, { image, withRegistryAuth }, tools.logins, signal),
      undo: (before, after) => undoOf({ ...wish, changes: since(before) }, before, after, names),
      done: (before) => ({ ...wish, service: before.Name, changes: since(before) }),
    })
  },
})
