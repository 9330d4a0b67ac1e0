// What a plan wants of each service, secret and config.
import type { NewObjectName } from '#shared/model/swarm/stack.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { Json } from '#core/compose/buildDeployRequests.ts'
import type { LiveObject, LiveService } from './readLiveSwarm.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import type { ResolvedImage } from '#core/images/resolveImage.ts'

export interface DesiredService extends Pick<
  ProposedService,
  'partOf' | 'reusesImage' | 'canKeepImage' | 'unfilledVolumes' | 'project' | 'predecessor'
> {
  /** True if the service does not get its new registry credentials. See `hasOutdatedPlacement`. */
  readonly defersCredentials?: boolean
  readonly key: string
  readonly name: string
  /** Refers to secrets and configs by name. Their IDs are added during the deploy. */
  readonly spec: ServiceSpec
  /** The service at planning time, or null if it did not exist. */
  readonly live: LiveService | null
  /** False if the deploy can skip this service. */
  readonly changes: boolean
  /** Set for a migration that this deploy does not start. The deploy waits for it only if it is `running`. */
  readonly migration?: 'running' | 'skipped'
  /** The image as written in the file, which determines the registry credentials to send. */
  readonly image: string
  /** If true, the deploy sends no registry credentials, so the service keeps its current credentials. */
  readonly keepsLogin?: boolean
  /** The registry's response, if the image was looked up. */
  readonly lookup?: ResolvedImage | null
}

export interface ServiceChanges {
  readonly services: readonly DesiredService[]
  readonly removed: readonly LiveService[]
  /** Services that must be removed first because another service takes over their ports. */
  readonly removedFirst: ReadonlySet<string>
  /** The removed services that can run until the deploy has succeeded. As with Docker, a plain stack has none. */
  readonly removedLast?: ReadonlySet<string>
  readonly folderUpdates?: ReadonlyArray<{ readonly volume: string; readonly isFilled: boolean }>
}

/** A secret or config of the stack. */
export interface DesiredObject {
  readonly kind: 'secret' | 'config'
  readonly name: string
  readonly body: Json
  readonly live: LiveObject | null
  /** `check` means that Docker must verify that the secret's value is unchanged. */
  readonly verb: 'create' | 'update' | 'check' | 'leave'
  /** The name to suggest if Docker refuses to change the content. */
  readonly newName?: NewObjectName
}
