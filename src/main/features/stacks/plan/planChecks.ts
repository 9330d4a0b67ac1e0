// Checks a deploy plan for problems with names, service modes, secrets, configs and drift. The
// preflight has the checks that also apply outside a stack.
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'
import { findSchedulers, isTrueLabel } from '#shared/state/cronjob.ts'
import { withoutImageFields } from '#shared/compose/builtImages.ts'
import { optionFix } from '#shared/fix.ts'
import type { PlanFinding, PlanItem } from '#shared/model/swarm/stack.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'
import { usedObjects } from '#core/compose/convert/secretsAndConfigs.ts'
import { versionOf } from '#shared/swarm/secretAndConfigVersions.ts'
import type { ComparedService } from './planServices.ts'
import { formatList } from '#core/actions/previewText.ts'
import { type NamedService, findDnsNameConflicts } from '#shared/network/dnsNameConflicts.ts'
import { type LiveSwarm, networkNames } from '../model/readLiveSwarm.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { PendingPlan } from './pendingPlans.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { isSystemPath } from '#shared/storage/classifyMount.ts'
import { imageOf, mountsOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { findEligibleNodes, type LocalBuilds, summarizeSpec } from '../../services/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import { hasNoNewPrivileges } from '#core/compose/securityOptions.ts'
import type { LiveRevisions } from '../revisions/runningRevisions.ts'

const createFinding = (
  severity: PlanFinding['severity'],
  code: string,
  item: string | null,
  message: string,
  hint: string,
): PlanFinding => ({ severity, code, message, hint, item, place: null })

/**
 * A service name is a DNS label, so it is limited to 63 characters. Secret and config names are limited to
 * 64.
 */
export function findLongNames(requests: StackRequests): PlanFinding[] {
  const checkLength = (kind: string, name: string, maxLength: number): PlanFinding[] =>
    name.length <= maxLength
      ? []
      : [
          createFinding(
            'error',
            'plan.nameTooLong',
            name,
            `The ${kind} name ${name} has ${name.length} characters. The maximum is ${maxLength}.`,
            `Shorten the ${kind} name or the stack name.`,
          ),
        ]
  return [
    ...requests.services.flatMap(({ name }) => checkLength('service', name, 63)),
    ...requests.secrets.flatMap(({ name }) => checkLength('secret', name, 64)),
    ...requests.configs.flatMap(({ name }) => checkLength('config', name, 64)),
  ]
}

export function findModeChanges(services: readonly DesiredService[]): PlanFinding[] {
  return services.flatMap(({ name, spec, live }) => {
    if (live === null) return []
    const mode = (serviceSpec: ServiceSpec): string => Object.keys(serviceSpec.Mode ?? {})[0] ?? 'Replicated'
    const [now, after] = [mode(live.spec), mode(spec)]
    if (now === after) return []
    return [
      createFinding(
        'error',
        'plan.modeChanged',
        name,
        `Swarm cannot change the mode of ${name} from ${now.toLowerCase()} to ${after.toLowerCase()}.`,
        'Remove the service first, then deploy again.',
      ),
    ]
  })
}

export function findNameConflicts(services: readonly DesiredService[], stack: string): PlanFinding[] {
  return services.flatMap(({ name, live }) =>
    live === null || live.stack === stack
      ? []
      : [
          createFinding(
            'error',
            'plan.nameTaken',
            name,
            `A service named ${name} already exists outside this stack.`,
            'Rename the stack or the service.',
          ),
        ],
  )
}

/** Pipelines can rely on this code for every bind mount. The window shows only the problems with a path. */
export function findBindMounts({ services, plan }: PendingPlan): PlanFinding[] {
  const paths = services
    .flatMap(({ spec }) => mountsOf(spec))
    .filter((mount) => mount.Type === 'bind')
    .map((mount) => mount.Source ?? '')
    .filter((path) => !isSystemPath(path))
  if (paths.length === 0 || plan.findings.some(({ code }) => code === 'plan.bindMount')) return []
  return [
    createFinding(
      'note',
      'plan.bindMount',
      null,
      `The stack mounts ${formatList([...new Set(paths)], 5)} from its nodes.`,
      'A path must exist on every node that can run its service. Swarm does not sync the content.',
    ),
  ]
}

/** Finds network aliases that a service shares with a service of another stack. */
export function findSharedNames(
  desired: readonly DesiredService[],
  stack: string,
  live: Pick<LiveSwarm, 'services' | 'networks'>,
): PlanFinding[] {
  const names = networkNames(live.networks)
  const idOf = (network: string): string => names.get(network) ?? network
  const stackServiceNames = new Set(desired.map(({ name }) => name))
  const toNamedService = (name: string, owner: string | null, spec: ServiceSpec): NamedService => ({
    name,
    stack: owner,
    aliases: Object.fromEntries(
      (spec.TaskTemplate?.Networks ?? []).map((each) => [each.Target ?? '', each.Aliases ?? []]),
    ),
  })
  const all = [
    ...desired.map(({ name, spec }) => toNamedService(name, stack, spec)),
    ...live.services.flatMap((each) =>
      stackServiceNames.has(each.name) ? [] : [toNamedService(each.name, each.stack, each.spec)],
    ),
  ]
  const shared = findDnsNameConflicts(all, idOf)
  const stackOf = new Map(all.map((each) => [each.name, each.stack]))
  const peers = Map.groupBy(
    all.flatMap((each) => Object.keys(each.aliases ?? {}).map((network) => `${each.stack} ${idOf(network)}`)),
    String,
  )
  return shared.flatMap(({ network, name, services }) => {
    const stackService = services.find((each) => stackServiceNames.has(each))
    const others = services.filter((each) => !stackServiceNames.has(each))
    if (stackService === undefined || others.length === 0) return []
    // A short name is normally called only by other services of the same stack.
    const hasCaller = services.some((each) => (peers.get(`${stackOf.get(each)} ${network}`)?.length ?? 0) > 1)
    return [
      createFinding(
        hasCaller ? 'warning' : 'note',
        'plan.sharedName',
        stackService,
        `On the network ${network}, the name “${name}” also resolves to ${formatList(others)}, so requests may reach the wrong service.`,
        `Use ${stackService} as the address, or disconnect one of the services from ${network}.`,
      ),
    ]
  })
}

/** Restarting such a service to be safe would restart it on every deploy. */
export function findUncheckedBuilds(
  services: readonly ComparedService[],
  builds: LocalBuilds,
): PlanFinding[] {
  return services
    .filter(({ live, lookup }) => builds.get(live?.id ?? '') === 'unknown' && lookup?.failure !== undefined)
    .filter(({ item }) => !item.restarts)
    .map(({ name, image }) =>
      createFinding(
        'warning',
        'plan.buildUnchecked',
        name,
        `${name} will keep its current build of ${image}, because Swarmdeck cannot reach all of its nodes to check for a new build.`,
        'If you rebuilt the image, restart the service or use a new tag.',
      ),
    )
}

export function findKeptImages(desired: readonly DesiredService[]): PlanFinding[] {
  const names = desired.flatMap(({ name, image, reusesImage }) =>
    reusesImage && !image.includes('@') ? name : [],
  )
  if (names.length === 0) return []
  return [
    createFinding(
      'note',
      'plan.imagesKept',
      null,
      `${formatList(names)} will keep ${names.length === 1 ? 'its running image' : 'their running images'}.`,
      'The registry may have newer builds. The next deploy that checks every tag will install them.',
    ),
  ]
}

export const findKeptCredentials = (desired: readonly DesiredService[]): PlanFinding[] =>
  desired
    .filter(({ defersCredentials }) => defersCredentials)
    .map(({ name }) =>
      createFinding(
        'note',
        'plan.credentialsKept',
        name,
        `${name} will keep its registry credentials, because new ones would restart it.`,
        'The next deploy that restarts the service will send them.',
      ),
    )

/** Warns if the deploy would switch a service from a rotated secret or config back to an older version. */
export function findOlderObjects(
  items: readonly PlanItem[],
  live: Pick<LiveSwarm, 'secrets' | 'configs'>,
  stack: string,
): PlanFinding[] {
  return items.flatMap(({ name: service, fields }) => {
    const uses = fields.flatMap(({ name, now, after }) => {
      const [, kind, object] = /^(secret|config)s\.(.+)$/.exec(name) ?? []
      return kind === undefined || object === undefined ? [] : [{ kind, object, now, after }]
    })
    const dropped = uses.filter(({ after }) => after === null)
    return uses
      .filter(({ now }) => now === null)
      .flatMap(({ kind, object }): PlanFinding[] => {
        const { base, version } = versionOf(object)
        const newer = dropped.find((each) => {
          const previous = versionOf(each.object)
          return each.kind === kind && previous.base === base && previous.version > version
        })
        if (newer === undefined) return []
        // Do not suggest `external: true` for an object that the stack created. That setting would be
        // misleading, because the object would still be removed with the stack.
        const belongsToStack = (kind === 'secret' ? live.secrets : live.configs).some(
          (each) => each.name === newer.object && each.stack === stack,
        )
        const message = `${service} will switch back to an older ${kind}: ${object} instead of ${newer.object}.`
        const hint = `To keep ${newer.object}, set ${belongsToStack ? '' : '“external: true” and '}“name: ${newer.object}” for this ${kind} in the file.`
        return [createFinding('warning', 'plan.olderObject', service, message, hint)]
      })
  })
}

export function findMissingExternals(requests: StackRequests, live: LiveSwarm): PlanFinding[] {
  // Like the Docker CLI, ignore objects that are declared but not used by any service.
  const used = requests.services.map(({ spec }) => usedObjects(spec))
  return (['secret', 'config'] as const).flatMap((kind) => {
    const needed = new Set(used.flatMap((each) => each[`${kind}s`]))
    const declared = kind === 'secret' ? requests.externalSecrets : requests.externalConfigs
    const names = declared.filter((name) => needed.has(name))
    const existing = new Set((kind === 'secret' ? live.secrets : live.configs).map(({ name }) => name))
    return names
      .filter((name) => !existing.has(name))
      .map((name) =>
        createFinding(
          'error',
          `plan.${kind}Missing`,
          name,
          `The external ${kind} ${name} does not exist.`,
          `Create the ${kind} first.`,
        ),
      )
  })
}

export function findDrift({ services }: LiveRevisions, desired: readonly ComparedService[]): PlanFinding[] {
  const listOwn = (spec: ServiceSpec = {}) =>
    summarizeSpec(spec)
      .constraints.filter((each) => !isImageConstraint(each))
      .toSorted()
      .join()
  return desired.flatMap(({ name, item, spec, live }) => {
    const { deployedBy, drift: changed = [] } = services.get(name) ?? {}
    // A deploy reverts no change that the files have too. A new build always changes its own constraint.
    const drift = changed.filter(
      (field) =>
        item.fields.some((each) => each.name === field) &&
        (field !== 'placement.constraints' || listOwn(spec) !== listOwn(live?.spec)),
    )
    return deployedBy === undefined || drift.length === 0
      ? []
      : [
          createFinding(
            'warning',
            'plan.drift',
            name,
            `These settings of ${name} have changed since revision ${deployedBy.revision.number}: ${formatList(withoutImageFields(drift, deployedBy.document.images[name]))}.`,
            'Deploying will revert these changes. To keep them, add them to the file.',
          ),
        ]
  })
}

/** @param orphans services that are in the stack but not in the file */
export function findOrphanedServices(orphans: readonly string[], prune: boolean): PlanFinding[] {
  if (orphans.length === 0 || prune) return []
  return [
    {
      ...createFinding(
        'note',
        'plan.notInFile',
        null,
        `${formatList(orphans)} ${orphans.length === 1 ? 'is' : 'are'} in this stack but not in the file. ${orphans.length === 1 ? 'It' : 'They'} will not be removed.`,
        '',
      ),
      fixes: [optionFix('prune')],
    },
  ]
}

/**
 * Adds a note if `swarm.cronjob` labels will have no effect. They need the swarm-cronjob scheduler, either
 * already running or in this stack.
 */
export function findCronjobLabels(
  desired: ReadonlyArray<{ readonly name: string; readonly spec: ServiceSpec }>,
  { services }: Pick<ClusterState, 'services'>,
): PlanFinding[] {
  const jobs = desired.filter(({ spec }) => isTrueLabel(spec.Labels?.['swarm.cronjob.enable'] ?? ''))
  const [first] = jobs
  if (first === undefined) return []
  const added = desired.map(({ spec }) => ({
    image: imageOf(spec),
    desired: 1,
  }))
  if (findSchedulers([...services.values(), ...added]).length > 0) return []
  return [
    {
      severity: 'note',
      code: 'plan.cronjobLabels',
      message: `swarm-cronjob is not running in this cluster, so the swarm.cronjob labels on ${formatList(jobs.map(({ name }) => name))} have no effect.`,
      hint: 'To schedule these jobs, deploy the stack first. Then, on the Automation page, create rules from the swarm.cronjob labels.',
      item: first.name,
      place: null,
    },
  ]
}

/** Docker supports no-new-privileges for services since Engine 25. */
export function findIgnoredSecurityOptions(
  services: readonly DesiredService[],
  file: ComposeFile,
  nodes: readonly SwarmNode[],
): PlanFinding[] {
  const isOld = ({ engineVersion }: SwarmNode): boolean => Number.parseInt(engineVersion, 10) < 25
  return services.flatMap(({ key, name, spec }) => {
    if (!file.services.some((each) => each.name === key && hasNoNewPrivileges(each))) return []
    const old = [
      ...nodes.filter(({ manager }) => manager !== null),
      ...findEligibleNodes(name, spec, nodes),
    ].find(isOld)
    if (old === undefined) return []
    const message = `${name} may run without no-new-privileges, because ${old.hostname} has Docker ${old.engineVersion}.`
    return {
      severity: 'warning',
      code: 'plan.securityOption',
      message,
      hint: 'Update Docker to 25 or later.',
      item: name,
      place: null,
    }
  })
}
