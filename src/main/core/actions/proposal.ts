// Describes what an action is about to do to services. The preflight checks it before anything changes.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { ResolvedImage } from '../images/resolveImage.ts'
import type { ProjectOnNode } from '#shared/model/swarm/runningProject.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'

export interface ProposedService {
  /** Null for a new service. */
  readonly id: string | null
  readonly name: string
  readonly before: ServiceSpec | null
  readonly after: ServiceSpec
  /** Whether running tasks are replaced. */
  readonly restarts: boolean
  /** True if the old tasks are stopped directly, so the service's update order does not apply. */
  readonly stopsFirst?: boolean
  /** Set if the change is part of a stack's deploy or rollback. */
  readonly partOf?: 'deploy' | 'rollback'
  /** True if Docker may use the rollback order instead of the update order. */
  readonly isRollback?: boolean
  /** True if a temporary placement constraint cannot keep the new tasks on their nodes, or must not. */
  readonly mayMove?: boolean
  /** True if an app's canary gets `after`, and the service itself stays as it is. */
  readonly isCanary?: boolean
  /** True if the action builds the image on a node, so `after` has only a placeholder. */
  readonly buildsImage?: boolean
  /**
   * True if the service runs this image or ran it earlier. If a node may lack the image, the preflight asks the
   * registry even if `lookup` is null.
   */
  readonly reusesImage?: boolean
  /** True if the lookup failed, and a plan that resolves only changed images would keep the running digest. */
  readonly canKeepImage?: boolean
  /** The new mounts of a project's folders whose files the deploy cannot put on these nodes. */
  readonly unfilledVolumes?:
    | ReadonlyArray<{
        readonly folder: string
        readonly hostnames: readonly string[]
        /** `noFiles` means that the deploy lacks the files, as in a rollback. */
        readonly cause: 'unreachable' | 'noFiles'
      }>
    | undefined
  /** Set in the deploy of a Compose project. See `ProjectRecord` for the maps, whose keys are targets. */
  readonly project?:
    | {
        readonly sources: Readonly<Record<string, string>>
        readonly emptied: Readonly<Record<string, string>>
        /** The stack's services that are no longer in its files. */
        readonly orphans: ReadonlyArray<{ readonly name: string; readonly spec: ServiceSpec }>
      }
    | undefined
  /** Set if a new service takes the place of a removed service from the stack's last successful revision. */
  readonly predecessor?:
    | {
        readonly spec: ServiceSpec
        /** The variables whose value has changed since, or that name a secret whose value has. */
        readonly changedVariables: readonly string[]
      }
    | undefined
  /** Volumes and host folders that the action replaces on purpose. */
  readonly replacedVolumes?: readonly string[]
  /**
   * The registry's response for the image, or null if the registry must not be asked. If omitted, the
   * preflight looks up a changed image.
   */
  readonly lookup?: ResolvedImage | null | undefined
}

export interface SpecChange extends ProposedService {
  readonly id: string
  readonly before: ServiceSpec
}

/** A service that a stack's deploy changes, or that a project's deploy removes. */
export interface ProjectService extends SpecChange {
  /** The paths at which the project's files have a mount, but `after` has none. `/` if they are unknown. */
  readonly leftOut: readonly string[]
  readonly leftOutBefore: readonly string[]
  /** Outside a project, only databases and uploads count, and an unchecked node is only a warning. */
  readonly isOutsideProject?: boolean
  /** True if the plan found files at risk, so that a second check that fails must not let the deploy pass. */
  readonly hadFilesAtRisk?: boolean
}

export interface Proposal {
  readonly services?: readonly ProposedService[]
  readonly projectServices?: readonly ProjectService[] | undefined
  /** The IDs of the services that the action removes. */
  readonly removedIds?: readonly string[]
  /** The Compose project that the action takes down first. */
  readonly replacedProject?: ProjectOnNode | undefined
  /** A change to a node. The preflight finds the services that it affects. */
  readonly node?: {
    readonly after: SwarmNode
    readonly isRemoved?: boolean
    /** The IDs or hostnames of other nodes that are being drained, and so cannot take over tasks. */
    readonly alsoDrained?: readonly string[] | undefined
  }
  /**
   * True if the action keeps services with their data itself, as a backup, move or restore does. The checks
   * for changed nodes and mounts are then skipped.
   */
  readonly managesData?: boolean
  /** True if the action stops or starts a stack, and so maintains the labels of its services itself. */
  readonly managesStack?: boolean
  /** True if the preflight must test shares on the nodes that are new to them. Service forms run that test themselves, to choose `nocopy`. */
  readonly hasUntestedShares?: boolean
  /** True if the plan has just checked the tasks' files, or if an automatic rollback must not depend on them. */
  readonly skipsFiles?: boolean
  /** True if the action creates missing host folders. */
  readonly mayCreateFolders?: boolean
}

export interface PreflightPass {
  /** Whether the service's next update adds a temporary placement constraint. */
  willPin(serviceId: string): boolean
  /** Adds the constraints now. Call this if tasks are replaced without a service update. */
  pinNow(): Promise<void>
}

export const isSpecChange = (service: ProposedService): service is SpecChange =>
  service.id !== null && service.before !== null
