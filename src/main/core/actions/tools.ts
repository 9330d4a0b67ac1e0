import type { Json } from '../../../shared/util/json.ts'
import type { Caller } from '../../../shared/contract/index.ts'
import type { NodeMetrics } from '../../../shared/model/metrics.ts'
import type { ClusterState } from '../state/clusterState.ts'
import type { Host } from '../hosts/host.ts'
import type { RegistryAuthConfig, RegistryAuthProvider } from '../images/credentials.ts'
import type { ImageUses } from '../store/imageUses.ts'
import type { ImageRegistry } from '../store/imageRegistry.ts'
import type { RawSpec } from '../state/read/rawService.ts'
import type { AcceptedAction } from './acceptedAction.ts'
import type { ActionContext, PreviewBody } from './define.ts'

/**
 * Available to every action. Features supply the second group through `Feature.tools`, so an action can use these tools without
 * importing the supplier. Tools that only one feature needs belong in that feature's `tools.ts`.
 */
export interface ActionTools {
  readonly connection: { readonly id: string; readonly name: string }
  readonly caller: Caller
  /** Waits until the cluster state is synced. */
  clusterState(signal: AbortSignal): Promise<ClusterState>
  /** A node's engine and shell. The caller must not close it. Errors: `nodeLink.*`, `ssh.*`. */
  nodeHost(nodeId: string, signal: AbortSignal): Promise<Host>
  /** The host that the connection points to, even outside a swarm. The caller must not close it. */
  connectedHost(signal: AbortSignal): Promise<Host>
  /** The engine's socket path on its host. Null if the connection uses no socket. */
  readonly socket: string | null

  /** The latest node metrics. Empty if metrics are not being collected. */
  nodeMetrics(): readonly NodeMetrics[]
  /** Ids of the nodes that are missing from the latest metrics. */
  unreachableNodes(): ReadonlySet<string>
  readonly logins: RegistryAuthProvider
  /** The saved credentials for a registry, such as `docker.io`. */
  savedCredentials(server: string): RegistryAuthConfig | null
  /** The password saved with a CIFS share profile. */
  sharePassword(profileId: string): string | null
  readonly stackFile: StackFileTools
  /** Nodes that do not respond are missing from the result. @param nodeIds all nodes if undefined */
  findVolumes(
    names: readonly string[],
    nodeIds: readonly string[] | undefined,
    signal: AbortSignal,
  ): Promise<VolumesByNode>
  readonly imageUses: ImageUses
  /** The in-process registry that delivers images over node connections. */
  imageRegistry(): Promise<ImageRegistry>
  /** The image with the newest tag within `step`. Errors: `registry.refused`, `registry.unreachable`. */
  newestImage(
    image: string,
    step: 'patch' | 'minor',
    signal: AbortSignal,
    options?: NewestImageOptions,
  ): Promise<string>
  /** Records temporary replica counts, such as during a drain, so that they can be restored after a crash. */
  readonly replicaJournal: ReplicaJournal
  /** For an action that knows its changes only once it runs. Errors: `data.atRisk`. */
  readonly guardData?: (changes: readonly SpecChange[]) => Promise<void>
  /** Points the cluster's backup rules at data that has moved. @returns the names of the changed rules */
  readonly followMove: (move: DataMove) => readonly string[]
  /** Set if the caller is a rule. */
  readonly imageRule?: ImageRule
}

/** The caller defaults to Swarmdeck itself. */
export type GetTools = (connection: ActionTools['connection'], caller?: Caller) => ActionTools

/** Updates a stack's file along with its service, so that the next deploy does not revert the change. */
export interface StackFileTools {
  /** Adds the effect on the file to a preview. */
  preview(
    context: ActionContext,
    request: StackFileRequest,
    specs: SpecPair,
    body: PreviewBody,
    stale?: StaleFileWarning,
  ): Promise<PreviewBody>
  /** Call before the service changes. @returns a function that writes the file, and reports failures as warnings */
  prepareWrite(
    context: ActionContext,
    request: StackFileRequest,
    change: (spec: RawSpec) => RawSpec,
  ): Promise<(specs: SpecPair) => Promise<StackFileResult>>
}

export interface StackFileRequest {
  readonly service: string
  readonly stackFile?: boolean | undefined
}

export type SpecPair = readonly [before: RawSpec, after: RawSpec]

/** Shown if the file is left unchanged. */
export type StaleFileWarning = (stack: string) => readonly [text: string, detail: string]

export interface Pin {
  /** The service id. */
  readonly id: string
  readonly name: string
  /** Ids of the nodes with its data; empty if it may run anywhere. */
  readonly nodes: readonly string[]
  /** Added to the spec; empty if the service's own constraints are enough. */
  readonly constraints: readonly string[]
}

/** Survives a crash, so that the next start removes the constraints. Errors: `store.failed`. */
export interface PinJournal {
  get(serviceId: string): Pin | null
  add(pin: Pin): void
  remove(serviceId: string): void
  /** Removes the pin in the background, once the service runs. Does nothing if there is no pin. */
  releaseLater(serviceId: string): void
}

/** Errors: `store.failed`. */
export interface ReplicaJournal {
  note(task: { readonly id: string; readonly name: string; readonly from: number; readonly to: number }): void
  forget(serviceId: string): void
  /** Keeps stopped services on their nodes. */
  readonly pins?: PinJournal | undefined
}

export type StackFileResult = Pick<AcceptedAction, 'warnings' | 'onEnd'>

export interface FoundVolume {
  readonly name: string
  /** The stack that created the volume. */
  readonly stack: string | null
  /** Includes the driver name under the key `driver`. Passwords are omitted. */
  readonly options: Readonly<Record<string, string>>
  /** Identifies the omitted password, so that options can be compared. */
  readonly passwordMark: string
}

/** By node id. Unreachable nodes are missing. */
export type VolumesByNode = ReadonlyMap<string, readonly FoundVolume[]>

export interface NewestImageOptions {
  /** Images whose tags are skipped, with or without a digest. */
  readonly except?: readonly string[] | undefined
  /** A preview is repeated every few seconds, so it may reuse a recent tag list. */
  readonly isPreview?: boolean
}

/** The calling rule's state from earlier runs. */
export interface ImageRule {
  /** A one-time rule that has not succeeded yet. */
  readonly isOneTime: boolean
  readonly hasSucceeded: boolean
  /** Saves `lastImage`, and adds `rejected` to `except`, in the rule's action for this service. */
  remember(service: string, memory: { readonly lastImage?: string; readonly rejected?: string }): void
}

export interface SpecChange {
  readonly id: string
  readonly name: string
  readonly before: Json
  readonly after: Json
  /** Whether running tasks are replaced. */
  readonly restarts: boolean
  /** Whether new constraints may let a waiting task start. */
  readonly placesWaitingTask?: boolean
  /** The caller pins the service while its tasks start, so it moves only if its node cannot take them. */
  readonly isPinned?: boolean
}

export interface DataMove {
  /** Volume names. They are equal if only the node changed. */
  readonly from: string
  readonly to: string
  /** The nodes that have the new volume. Empty if the data stayed on its nodes. */
  readonly nodes: ReadonlyArray<{
    readonly id: string
    readonly hostname: string
    /** How a rule should name the node. */
    readonly reference: string
  }>
  /** A service may still write to the old volume, so rules must cover both. */
  readonly isOldInUse: boolean
}
