import type { AppError } from '#shared/errors.ts'
import type { Release } from '#shared/compose/builtImages.ts'
import type { Caller } from '#shared/contract/index.ts'
import type { ServiceStorage } from '#shared/contract/stacks.ts'
import type { ServiceDraft } from '#shared/services/serviceSpec.ts'
import type { NodeMetrics } from '#shared/model/metrics.ts'
import type { Advice } from '#shared/state/operation.ts'
import type { ClusterState } from '../state/clusterState.ts'
import type { Host } from '../hosts/host.ts'
import type { RegistryAuthConfig, RegistryAuthProvider } from '../images/credentials.ts'
import type { ImageUses } from '../store/imageUsageStore.ts'
import type { ImageRegistry } from '../store/imageRegistry.ts'
import type { RawSpec } from '../state/read/rawService.ts'
import type { AcceptedAction } from './acceptedAction.ts'
import type { ActionContext, PreviewBody } from './defineAction.ts'
import type { GuardedDeploy, SiteGuard } from './siteCheckAfterDeploy.ts'
import type { HostAccess } from './hostAccess.ts'
import type { PreflightPass, Proposal } from './proposal.ts'
import type { NewHostFolder } from './newHostFolder.ts'

/**
 * Dependencies available to every action. Features provide some of them through `Feature.tools`, so that
 * actions do not have to import those features. If only one feature uses a dependency, declare it in that
 * feature instead.
 */
export interface ActionTools {
  readonly connection: { readonly id: string; readonly name: string }
  readonly caller: Caller
  /**
   * In an action's `run`, returns a state that was read after the run began. In its steps, the state is read
   * after this call. Previews get the cached state. Throws if the swarm cannot be read.
   */
  clusterState(signal: AbortSignal): Promise<ClusterState>
  /** Until the returned function is called, `clusterState` behaves as in a `run` that begins now. */
  readonly shareState?: () => () => void
  /**
   * Provides access to a node's Docker API and shell. The host is shared, so do not close it. Throws a
   * `nodeLink.*` or `ssh.*` error if the node cannot be reached.
   */
  nodeHost(nodeId: string, signal: AbortSignal): Promise<Host>
  /**
   * Returns the host that Swarmdeck was connected to when the action started, even if that host is not in a
   * swarm. A failover to another manager does not change the result. Do not close this shared host.
   */
  connectedHost(signal: AbortSignal): Promise<Host>
  /** The path of the Docker socket on the connected host. Null if the connection uses no socket. */
  readonly socket: string | null

  /** The latest node metrics. Empty if metrics are not being collected. */
  nodeMetrics(): readonly NodeMetrics[]
  /** Ids of the nodes that are missing from the latest metrics. */
  unreachableNodes(): ReadonlySet<string>
  readonly logins: RegistryAuthProvider
  /** For a build's base images. Unlike `logins`, this needs no `--with-registry-auth`, because no node stores them. */
  readonly buildLogins: RegistryAuthProvider
  /** The saved credentials for a registry, such as `docker.io`. */
  savedCredentials(server: string): RegistryAuthConfig | null
  /** The password saved with a CIFS share profile. */
  sharePassword(profileId: string): string | null
  readonly stackFile: StackFileTools
  /**
   * Looks up volumes by name on each node. Nodes that do not respond are missing from the result.
   * @param nodeIds the nodes to search, or undefined to search all nodes
   */
  findVolumes(
    names: readonly string[],
    nodeIds: readonly string[] | undefined,
    signal: AbortSignal,
  ): Promise<VolumesByNode>
  /** Tests an NFS volume before a service mounts it. This starts containers, so do not call it in a preview. */
  checkNewMount(mount: NewMount, signal: AbortSignal): Promise<MountCheck>
  /** Whether the last test of an NFS share found that it does not squash root. */
  shareAllowsRoot(options: Readonly<Record<string, string>>): boolean
  /** Creates a folder from `planHostFolders`. Does nothing if the path exists. */
  createMountFolder(folder: NewHostFolder, signal: AbortSignal): Promise<void>
  readonly imageUses: ImageUses
  /** The images that rollbacks of stacks need, including removed stacks. */
  keptImages(signal: AbortSignal): Promise<KeptImage[]>
  /** A stack's revisions, newest first, which name the commits of its built images. */
  readonly listReleases?: (stack: string, signal: AbortSignal) => Promise<Release[]>
  /** Call after a restore. If the volume now has older code, the stack's revision is only partly live until a deploy. */
  readonly recordRestoredFiles?: (
    stack: string,
    volume: string,
    backupAt: string,
    signal: AbortSignal,
  ) => Promise<void>
  /** Chooses the node for a service that a script creates. Null if the service needs none. */
  readonly planStorage?: (draft: ServiceDraft, signal: AbortSignal) => Promise<ServiceStorage>
  /** By service name, the paths at which a deployed project has a writable mount, but its service has none. */
  readonly leftOutMounts?: (
    stack: string,
    signal: AbortSignal,
  ) => Promise<ReadonlyMap<string, readonly string[]>>
  /**
   * Returns a registry that runs inside Swarmdeck. Nodes pull images from it through the connections that
   * Swarmdeck has opened to those nodes.
   */
  imageRegistry(): Promise<ImageRegistry>
  /**
   * Finds the newest patch or minor version of an image. Throws AppError `registry.refused` or
   * `registry.unreachable` if the tags cannot be listed.
   */
  newestImage(
    image: string,
    step: 'patch' | 'minor',
    signal: AbortSignal,
    options?: NewestImageOptions,
  ): Promise<string>
  /**
   * Reads the digest of a Docker Hub tag without using up the pull limit. Returns null for any other
   * reference, or if the request fails.
   */
  readHubDigest(image: string, signal: AbortSignal): Promise<string | null>
  /**
   * Records temporary changes to replica counts, such as during a drain, so that the original counts can be
   * restored after a crash.
   */
  readonly replicaJournal: ReplicaJournal
  /**
   * Checks a change before anything is applied. A preview shows the problems, and a run throws if the change is
   * certain to do harm. Call this if the change is known only after planning. Otherwise use `propose`.
   */
  preflight(proposal: Proposal, context: Pick<ActionContext, 'engine' | 'signal'>): Promise<PreflightPass>
  /**
   * Records which websites work now, and returns a function that rechecks them after the deploy. Call this
   * before the deploy changes anything. Returns undefined if none of the services has a working website.
   */
  readonly guardSites?: (deploy: GuardedDeploy, signal: AbortSignal) => Promise<SiteGuard | undefined>
  /** False for a viewer and on a read-only connection, because reading a secret runs a command in a container. */
  readonly mayReadSecrets?: () => boolean
  /**
   * Updates backup rules after a volume has moved.
   * @returns the names of the changed rules
   */
  readonly followMove: (move: DataMove) => readonly string[]
  /** Updates the always-on host's backup rules too. Returns warnings, and never rejects. */
  readonly followMoveOnHost?: (move: DataMove) => Promise<readonly string[]>
  /** Returns null unless this computer's always-on host watches the cluster. */
  readonly hostAccess?: () => HostAccess | null
  /** Adds a listener for the outcome of the action's operation. Returns false if the operation has ended. */
  readonly onOperationEnd?: (listener: Required<AcceptedAction>['onEnd']) => boolean
  /** Adds advice to the operation's result, once per text. */
  readonly addAdvice?: (advice: Advice) => void
  /** Set if an automation rule started the action. */
  readonly imageRule?: ImageRule
}

export interface KeptImage {
  readonly stack: string
  readonly service: string
  readonly image: string
}

/** If `caller` is omitted, actions are attributed to Swarmdeck itself. */
export type GetTools = (connection: ActionTools['connection'], caller?: Caller) => ActionTools

/** Updates a stack's file along with its service, so that the next deploy does not revert the change. */
export interface StackFileTools {
  /** Adds the stack file changes to an action preview. */
  preview(
    context: ActionContext,
    request: StackFileRequest,
    specs: SpecPair,
    body: PreviewBody,
    stale?: StaleFileWarning,
  ): Promise<PreviewBody>
  /**
   * Call before the service changes.
   * @returns a function that writes the stack file. That function reports failures as warnings, and in the result.
   */
  prepareWrite(
    context: ActionContext,
    request: StackFileRequest,
    change: (spec: RawSpec) => RawSpec,
  ): Promise<(specs: SpecPair) => Promise<StackFileResult>>
  /** Call before a service is removed. The result then says if the stack's saved file still defines it. */
  reportRemoval(context: ActionContext, spec: RawSpec): Promise<void>
  previewConstraints(
    context: ActionContext,
    changes: readonly SpecPair[],
    body: PreviewBody,
  ): Promise<PreviewBody>
  /**
   * Call after the services have changed. The advice lists the edits that the user must make.
   * @param verb describes the change in the stack's history, such as `Pinned`
   */
  saveConstraints(
    context: ActionContext,
    changes: readonly SpecPair[],
    verb: string,
  ): Promise<{ readonly warnings: string[]; readonly advice: Advice[] }>
  previewRotation(
    context: ActionContext,
    rotation: StackFileRotation | StackFileRelocation,
    stack: string,
    body: PreviewBody,
    stale: StaleFileWarning,
  ): Promise<PreviewBody>
  /**
   * Call after the stack's services have switched to the new version.
   * @returns the changed file's path, null if no change is needed, or the reason why the file cannot be changed
   */
  saveRotation(
    context: ActionContext,
    rotation: StackFileRotation | StackFileRelocation,
    stack: string,
  ): Promise<string | AppError | null>
}

export interface StackFileRotation {
  readonly kind: 'secret' | 'config'
  /** The names of the replaced versions. */
  readonly from: readonly string[]
  readonly to: string
  /** A certificate's keys. They are saved in the same revision, so that no revision has a mismatched pair. */
  readonly keys?: readonly StackFileRotation[]
  readonly stackFile: boolean
}

export interface StackFileRelocation {
  readonly kind: 'volume'
  /** The new driver options, by volume name. */
  readonly options: ReadonlyMap<string, Readonly<Record<string, string>>>
  readonly stackFile: boolean
}

export interface StackFileRequest {
  readonly service: string
  /** Defaults to true in the window, and to false for scripts and rules. */
  readonly stackFile?: boolean | undefined
  /** The previous spec, if the service has already changed. */
  readonly before?: RawSpec
  /** A rollback changes the files only if they have the version that it removes. */
  readonly isRollback?: boolean
}

export type SpecPair = readonly [before: RawSpec, after: RawSpec]

/** Builds the warning that is shown if a service changes but its stack file is not updated. */
export type StaleFileWarning = (stack: string) => readonly [text: string, detail: string]

export interface Pin {
  /** The service id. */
  readonly id: string
  readonly name: string
  /** IDs of the nodes that hold the service's data. Empty if the service can run on any node. */
  readonly nodes: readonly string[]
  /** The constraints added to the spec. Empty if existing constraints already keep the service on `nodes`. */
  readonly constraints: readonly string[]
}

/**
 * Saves temporary placement constraints, so that they can be removed after a crash. Methods throw AppError
 * `store.failed` on a database error.
 */
export interface PinJournal {
  get(serviceId: string): Pin | null
  add(pin: Pin): void
  remove(serviceId: string): void
  /** Waits in the background until the service is running, and then removes its temporary constraints. */
  releaseLater(serviceId: string): void
  /**
   * Returns true if the service must stay pinned to its node, because another node may have an incomplete copy
   * of its data.
   */
  isHeld?(serviceId: string): boolean
}

export interface ContainerPause {
  /** The helper container that exists for as long as the pause lasts. */
  readonly helperId: string
  readonly nodeId: string
  readonly hostname: string
  /** For a task's container, `name` is the service's name. */
  readonly containers: ReadonlyArray<{ readonly id: string; readonly name: string }>
}

interface PauseJournal {
  note(pause: ContainerPause): void
  forget(helperId: string): void
  /** Unpauses the containers in the background, as soon as their node responds. */
  releaseLater(helperId: string): void
}

/**
 * Records temporary changes to replica counts, so that they can be reverted after a crash. Methods throw AppError
 * `store.failed` on a database error.
 */
export interface ReplicaJournal {
  note(task: { readonly id: string; readonly name: string; readonly from: number; readonly to: number }): void
  forget(serviceId: string): void
  /** Returns the original replica count if an operation has changed it temporarily. */
  readonly findOriginal?: ((serviceId: string) => number | undefined) | undefined
  /** Temporary placement constraints that make stopped services restart on the same nodes. */
  readonly pins?: PinJournal | undefined
  readonly pauses?: PauseJournal | undefined
  /**
   * Ends the stops and pauses that earlier operations left on these services and nodes. Otherwise, they could
   * end in the background while the caller relies on them.
   */
  readonly resumeAbandoned?: ((objectIds: readonly string[]) => Promise<void>) | undefined
}

export type StackFileResult = Pick<AcceptedAction, 'warnings' | 'onEnd'>

export interface NewMount {
  readonly name: string
  readonly driver?: string
  /** If omitted, the volume is looked up on the nodes. */
  readonly options?: Readonly<Record<string, string>>
  readonly readOnly?: boolean
  /** The name or ID of the service, if it exists and stays on its nodes. */
  readonly service?: string | undefined
  /** The constraints of a service that is new, or that may change its nodes. */
  readonly constraints?: readonly string[] | undefined
  /** Tests only these nodes, for a caller that does not need `noCopy`. */
  readonly nodeIds?: readonly string[]
  /** Creates the folder on the share if it is missing. The check then throws unless it passes. */
  readonly createFolder?: boolean | undefined
  /** The image for the test. Defaults to BusyBox. */
  readonly image?: string | undefined
}

export interface MountCheck {
  readonly noCopy: boolean
  readonly warnings: readonly string[]
  /** The IDs of the nodes on which the share is known not to work. */
  readonly unusableOn?: readonly string[]
}

export interface FoundVolume {
  readonly name: string
  /** The stack that created the volume. */
  readonly stack: string | null
  /** The volume's driver options, without passwords. The key `driver` holds the driver name. */
  readonly options: Readonly<Record<string, string>>
  /** A fingerprint of the volume's password. It lets callers compare passwords without seeing them. */
  readonly passwordMark: string
  /** The digest of a project's files, if they were copied into the volume. */
  readonly folderDigest?: string | undefined
  /** The container that copies those files, if it has not finished. */
  readonly fillHelper?: string | undefined
  /** True if that container is the only one that mounts the volume. */
  readonly isOnlyFilled?: boolean
}

/** Volumes by node ID. Unreachable nodes have no entry. */
export type VolumesByNode = ReadonlyMap<string, readonly FoundVolume[]>

export interface NewestImageOptions {
  /** Image references to skip when choosing the newest tag. A digest in a reference is ignored. */
  readonly except?: readonly string[] | undefined
  /** True for a preview. Previews refresh every few seconds, so they may use a cached tag list. */
  readonly isPreview?: boolean
}

/** State saved from earlier runs of the automation rule that started the action. */
export interface ImageRule {
  /** True if the rule runs only once and has not succeeded yet. */
  readonly isOneTime: boolean
  readonly hasSucceeded: boolean
  /**
   * Saves state for the rule's next run on this service. `lastImage` replaces the saved image, and `rejected`
   * adds an image for the rule to skip.
   */
  remember(service: string, memory: { readonly lastImage?: string; readonly rejected?: string }): void
}

export interface DataMove {
  /** The old and new volume names. They are equal if the volume only moved to another node. */
  readonly from: string
  readonly to: string
  /** The node that the data moved from. If set, volumes with the same name on other nodes are not affected. */
  readonly fromNode?: { readonly id: string; readonly hostname: string }
  /** The nodes that have the new volume. Empty if the data stayed on its nodes. */
  readonly nodes: ReadonlyArray<{
    readonly id: string
    readonly hostname: string
    /** The value that backup rules use to refer to this node. */
    readonly reference: string
  }>
  /** True if a service may still write to the old volume. Backup rules must then include both volumes. */
  readonly isOldInUse: boolean
}
