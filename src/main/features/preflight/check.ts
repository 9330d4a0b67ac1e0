// The input and output of a preflight check.
import type { AppError, ErrorCode } from '#shared/errors.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import type { AddressPool } from '#shared/network/fullNetworks.ts'
import type { MountSpec } from '#shared/services/dockerSpec.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { ProjectService, ProposedService } from '#core/actions/proposal.ts'
import type { ResolvedImage } from '#core/images/resolveImage.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { HostFolderPlan, MountedTask, PublishedPort } from '../services/index.ts'
import type { Assessment, AssessmentDeps } from './data/assessDataLocation.ts'

/** A running container that has published a port on its node. */
export interface PortBinding {
  readonly container: string
  /** Null for a standalone container. */
  readonly service: string | null
  readonly project?: string | undefined
  /** For example, `80/tcp`. */
  readonly port: string
}
/** By node ID. */
export type PortHolders = ReadonlyMap<string, readonly PortBinding[]>

/** The sources of the facts that the checks need. */
export interface PreflightContext
  extends Pick<AssessmentDeps, 'engine' | 'lastLocation' | 'readVolumes'>, Pick<ActionTools, 'nodeHost'> {
  /** Not needed for a deploy, which proposes its `projectServices`. */
  readonly leftOutMounts?: ActionTools['leftOutMounts'] | undefined
  /** Omitted for a plan, because the test starts a container. */
  readonly checkNewMount?: ActionTools['checkNewMount'] | undefined
  readonly state: ClusterState
  readonly signal: AbortSignal
  /** True if a rule makes the change. Nobody reads its warnings, so some of them become refusals. */
  readonly isUnattended: boolean
  /** True if the user reads the warnings before the change. Otherwise, a mere warning needs no request to a node. */
  readonly isPreview?: boolean
  /** True for an undo and a stack's rollback, from which the user expects the earlier data. */
  readonly isRevert?: boolean
  /** A viewer may preview any change, but must not learn which other paths a node has. */
  readonly isViewer?: boolean
  /** Returns null if the registry must not be asked. */
  readonly lookUpImage: (image: string) => Promise<ResolvedImage | null>
  /** The ports of the other services. Defaults to the ports in `state`. */
  readonly otherPorts?: readonly PublishedPort[]
  /** Set if the caller has read the nodes' containers already. */
  readonly portHolders?: PortHolders
  /** Set if the caller has read the host paths already. The preflight then reports all of these findings. */
  readonly hostPaths?: HostFolderPlan['findings'] | undefined
  /** The networks that the change creates. */
  readonly newNetworks?: readonly AddressPool[]
  /** A Compose project that is taken down before the change. */
  readonly replacedProject?: { readonly nodeId: string; readonly name: string } | undefined
}

export interface Facts extends PreflightContext {
  /** The nodes as they will be after the change. */
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly managesData: boolean
  readonly managesStack: boolean
  readonly mayCreateFolders: boolean
  readonly skipsFiles?: boolean | undefined
  readonly removedIds: ReadonlySet<string>
  readonly projectServices: readonly ProjectService[]
  readonly assessments: readonly Assessment[]
  /** The tasks that run now, read from Docker. Empty for a new service. */
  readonly readRunningTasks: (service: ProposedService) => Promise<readonly MountedTask[]>
}

/** Certain harm. The change is refused unless the action accepts this kind of harm. */
export type Harm =
  | {
      readonly kind: 'dataLoss'
      readonly risk: DataRisk
      /** Thrown instead of `data.atRisk`, also by a preview. */
      readonly error?: AppError
    }
  | { readonly kind: 'outage'; readonly code: ErrorCode }

/** A copy of the files that a service's containers have below `target`, into a volume on one node. */
export interface FileCopy {
  readonly target: string
  readonly mount: MountSpec
  readonly nodeId: string
  readonly image: string
  /** The containers' own mounts below `target`, which are not copied. */
  readonly nested: readonly string[]
}

/** A plan adds its copies to a project's services. */
export type PlannedProjectService = ProjectService & { readonly copies?: readonly FileCopy[] }

export interface PreflightProblem extends PlanFinding {
  readonly harm?: Harm | undefined
  /** Set if the deploy must copy files from the service's containers. */
  readonly copy?: FileCopy
  /** Set if the service's update must add this host name. */
  readonly hostname?: string
  /** Set if a temporary placement constraint must keep the service on these nodes during its update. */
  readonly pin?: {
    readonly serviceId: string
    readonly nodes: readonly string[]
    readonly runningTask: string
  }
}

export type Check = (
  services: readonly ProposedService[],
  facts: Facts,
) => readonly PreflightProblem[] | Promise<readonly PreflightProblem[]>

export const warning = (code: string, service: string, message: string, hint: string): PreflightProblem => ({
  severity: 'warning',
  code,
  message,
  hint,
  item: service,
  place: null,
})

/** Turns a warning into a refusal that `acceptDataLoss` overrides. */
export const asDataLoss = (problem: PreflightProblem, risk: Partial<DataRisk> = {}): PreflightProblem => ({
  ...problem,
  harm: {
    kind: 'dataLoss',
    risk: {
      service: problem.item ?? '',
      volumes: [],
      text: problem.message,
      detail: problem.hint,
      ...(problem.fixes && { fixes: problem.fixes }),
      ...risk,
    },
  },
})

/** False for a change to a node, and for a move or a restore. These place the tasks themselves. */
export const staysInPlace = ({ managesData, nodes, state }: Facts): boolean =>
  !managesData && nodes === state.nodes

/** Creates a check that examines each service separately. */
export const forEachService =
  (
    check: (
      service: ProposedService,
      facts: Facts,
    ) => PreflightProblem | null | Promise<PreflightProblem | null>,
  ): Check =>
  async (services, facts) =>
    (await Promise.all(services.map(async (service) => check(service, facts)))).filter(
      (each) => each !== null,
    )
