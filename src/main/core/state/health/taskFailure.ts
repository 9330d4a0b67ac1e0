// Translates the many different Docker errors for failed or rejected tasks into plain language.
import { isLocalImage } from '#shared/apps/localImages.ts'
import { describeMissingImage, MISSING_IMAGE_REMEDY } from '#shared/apps/missingImage.ts'
import type { PublishedPort, Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { parseMountFailure, mountRemedy, STALE_HANDLE } from './mountFailure.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { isPoolOverlapError } from '#shared/network/addresses.ts'
import { parseImage } from '../../docker/imageReference.ts'
import { classifyPullFailure, isPullFailure } from '../../images/pullFailure.ts'

export interface FailureContext {
  /** The hostname of the task's node, if known. */
  readonly node: string | null
  readonly ports: readonly PublishedPort[]
}

/** Task errors for a health check stop that Docker reports as a normal exit. */
export const UNHEALTHY = 'unhealthy container'
export const PROBABLY_UNHEALTHY = `probably an ${UNHEALTHY}`

export const isUnhealthy = ({ error }: Pick<Task, 'error'>): boolean => error?.includes(UNHEALTHY) === true

export const isKilled = (task: Pick<Task, 'error' | 'exitCode'>): boolean =>
  !isUnhealthy(task) && (task.exitCode === 137 || task.error?.includes('non-zero exit (137)') === true)

export const lacksAddress = ({ error }: Pick<Task, 'error'>): boolean =>
  /ip addresses may be exhausted|could not find an available IP/i.test(error ?? '')

export const lacksBuiltImage = ({ error, image }: Pick<Task, 'error' | 'image'>): boolean =>
  isLocalImage(image) && isPullFailure(error ?? '')

/**
 * Before Engine 29.6, a task does not say why its pull failed. A digest proves that the registry had the image
 * at the deploy, which rules out a wrong name. Docker's official images need no credentials.
 */
export function mayLackCredentials({ error, image }: Pick<Task, 'error' | 'image'>): boolean {
  if (error === null || !isPullFailure(error) || !image.includes('@') || isLocalImage(image)) return false
  const kind = classifyPullFailure(error)?.kind
  if (kind !== undefined) return kind === 'denied'
  const { registry, path } = parseImage(image)
  return registry !== 'docker.io' || !path.startsWith('library/')
}

const hasLeftoverInterface = (error: string): boolean => /creating vxlan interface: file exists/.test(error)

/** Without a chain of Docker's in the command, the same message means that the kernel lacks a module. */
const lacksFirewallRules = (error: string): boolean =>
  /ip6?tables.* DOCKER.*(?:No chain\/target\/match by that name|Chain '\S+' does not exist)/s.test(error)

/**
 * Whether the node is at fault, so that a rollback is no remedy. A port, path or share does not count, because the
 * update may have changed it. Neither does a failed pull, because the node may still have the previous image.
 */
export const isNodeFault = (error: string | null | undefined): boolean =>
  typeof error === 'string' &&
  !isPullFailure(error) &&
  (lacksFirewallRules(error) ||
    hasLeftoverInterface(error) ||
    isPoolOverlapError(error) ||
    STALE_HANDLE.test(error) ||
    /no space left on device|input\/output error|no such container|ip6?tables failed/i.test(error))

export const MISSING_SUBPATH = /cannot access path .*?\/volumes\/([^/]+)\/_data\/(.+?): lstat .*no such file/

/** The lookup errors of BusyBox, curl, GNU Wget, Go, Node.js, Java, glibc and musl. */
const FAILED_LOOKUP =
  /bad address|(?:not|n't|unable to|failed to) resolve|no such host|ENOTFOUND|EAI_AGAIN|UnknownHost|name or service not known|failure in name resolution/i

type ServiceName = Pick<Service, 'name' | 'stack'>

/** @param prefixes the accepted prefixes of the service's name */
export function failsToResolveItself(
  output: string,
  { name, stack }: ServiceName,
  prefixes = ['', 'tasks.'],
): boolean {
  const alias = stack !== null && name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name
  // A path stays one word, so that `/app/check.js` does not count as the host `app`.
  const words = output.split(/[^\w./-]+/)
  return (
    FAILED_LOOKUP.test(output) &&
    prefixes.some((each) => words.includes(each + name) || words.includes(each + alias))
  )
}

/** A task that exits this soon after its creation counts as failing at startup. */
const EARLY_EXIT_MS = 15_000

/**
 * Returns one capitalized clause without a period.
 * @param task a task that exited unexpectedly
 */
export function describeTaskFailure(task: Task, { node, ports }: FailureContext): string {
  const onNode = node === null ? '' : ` on ${node}`
  return describeKnownError(task, onNode, ports) ?? describeExit(task, onNode)
}

function describeKnownError(task: Task, onNode: string, ports: FailureContext['ports']): string | null {
  const error = task.error ?? ''
  if (error === PROBABLY_UNHEALTHY) return 'Its health check probably failed, so Docker stopped the container'
  if (isUnhealthy(task)) return 'Its health check fails, so Docker stops the container'
  if (/no such container/i.test(error))
    return `Its container disappeared${onNode}, as it does when Docker restarts or stopped containers are pruned`
  if (lacksBuiltImage(task)) return describeMissingImage([]) + onNode
  if (isPullFailure(error)) {
    const image = withoutDigest(task.image)
    const cause = classifyPullFailure(error)?.cause
    if (cause === undefined && mayLackCredentials(task))
      return `The image ${image} cannot be pulled${onNode}: the service’s registry credentials may be missing or expired`
    return cause === undefined
      ? `The image cannot be pulled${onNode}: ${image}`
      : `The image ${image} cannot be pulled${onNode}: ${cause}`
  }
  if (lacksFirewallRules(error))
    return `The firewall rules of Docker${onNode} were deleted, probably by a firewall reload`
  if (hasLeftoverInterface(error)) return `A leftover VXLAN interface blocks the service’s network${onNode}`
  if (lacksAddress(task))
    return `A network of the service may have no free addresses${onNode && ` for a task${onNode}`}`
  if (isPoolOverlapError(error)) return `The service’s network overlaps a local Docker network${onNode}`

  const path = /bind source path does not exist: (\S+)/.exec(error)?.[1]
  if (path !== undefined) return `A bind mount failed: ${path} does not exist${onNode}`
  const [, volume, subpath] = MISSING_SUBPATH.exec(error) ?? []
  if (subpath !== undefined) return `The folder ${subpath} does not exist in the volume ${volume}${onNode}`
  const mount = parseMountFailure(error)
  if (mount !== null) {
    const subject = mount.volume === null ? 'A volume' : `The volume ${mount.volume}`
    return `${subject} cannot be mounted${onNode}: ${mount.cause}`
  }
  if (/invalid mount config|error while mounting|failed to mount|mount.*failed|VolumeDriver/i.test(error)) {
    return `A mount failed${onNode}`
  }
  if (/port is already allocated|address already in use|failed to bind host port/i.test(error)) {
    const number = /:(\d{1,5})(?:\b|$)/.exec(error)?.[1]
    const isPublished = ports.some((port) => String(port.published) === number)
    return isPublished
      ? `Port ${number} is already in use${onNode}`
      : `A published port is already in use${onNode}`
  }
  if (/executable file not found|exec: .*no such file|exec format error/i.test(error)) {
    const command = /exec: \\?"([^"\\]+)\\?"/.exec(error)?.[1]
    if (/exec format error/i.test(error))
      return `The executable is built for the wrong CPU architecture${onNode}`
    return command === undefined
      ? `The container’s command was not found in the image${onNode}`
      : `The command “${command}” was not found in the image${onNode}`
  }
  if (/permission denied/i.test(error) && /exec/i.test(error))
    return `The container’s command is not executable${onNode}`
  if (/network .*(?:not found|could not|no available)/i.test(error))
    return `The service’s network is not ready${onNode}`
  if (/(?:secret|config) .*not found|invalid .*(?:secret|config) reference/i.test(error)) {
    return `A required secret or config is missing${onNode}`
  }
  if (/no space left on device/i.test(error)) return `The disk is full${onNode}`
  return describeStartFailure(error, onNode)
}

/** Extracts the cause from a container start error. Null for any other error. */
function describeStartFailure(error: string, onNode: string): string | null {
  const user = /unable to find (user|group) ([^\s:]+)/i.exec(error)
  if (user !== null) return `The image${onNode} has no ${user[1]?.toLowerCase()} named “${user[2]}”`
  const log = /(?:initialize|create) logging driver: (.+)$/is.exec(error)?.[1]
  if (log !== undefined) return `The log driver cannot start${onNode} (${log.trim()})`
  const sysctl = /sysctl "?([\w./-]+)"?/i.exec(error)?.[1] ?? /open \/proc\/sys\/([\w./-]+)/.exec(error)?.[1]
  if (sysctl !== undefined) return `The sysctl ${sysctl.replaceAll('/', '.')} cannot be set${onNode}`
  if (/trying to mount a directory onto a file/i.test(error)) {
    const path = /\bat "([^"]+)"/.exec(error)?.[1] ?? / to rootfs at "?([^\s":]+)/.exec(error)?.[1]
    const where = path === undefined ? '' : ` at ${path}`
    return `A config, secret or bind mount${where}${onNode} tries to mount a file onto a folder, or a folder onto a file`
  }
  if (!/^starting container failed|failed to create (?:shim )?task/i.test(error)) return null
  const cause = error
    .replace(
      /^.*(?:error during container init|unable to start container process|OCI runtime create failed|failed to create (?:shim )?task(?: for container)?|starting container failed): /is,
      '',
    )
    .replace(/: unknown$/, '')
  return `The container cannot start${onNode}: ${cause}`
}

/** Conventional exit codes, common to all shells and runtimes. */
const exitCauses: Readonly<Record<string, string>> = {
  126: 'the command cannot be executed',
  127: 'command not found',
  132: 'illegal instruction',
  134: 'aborted',
  137: 'killed',
  139: 'segmentation fault',
  143: 'terminated',
  // Shown as "exit 255 (or its node restarted)", because Docker also reports 255 for a container that it
  // finds dead when the daemon starts.
  255: 'or its node restarted',
}

/** Returns text such as `exit 137 (killed)`, or null if the task has no exit code. */
export function formatExitCode(task: Pick<Task, 'error' | 'exitCode'>, prefix = 'exit '): string | null {
  const code =
    /non-zero exit \((\d+)\)/.exec(task.error ?? '')?.[1] ??
    (task.exitCode === null ? null : String(task.exitCode))
  if (code === null) return null
  const cause = exitCauses[code]
  return `${prefix}${code}${cause === undefined ? '' : ` (${cause})`}`
}

/** `code` includes its meaning, as in `137 (killed)`. */
export type ExitCause = 'outOfMemory' | 'completed' | { readonly code: string }

/** Returns undefined if the task failed for another reason than its process exiting. */
export function getExitCause(task: Task): ExitCause | undefined {
  if (describeKnownError(task, '', []) !== null) return undefined
  // Detect out-of-memory errors by their message. Exit code 137 is not enough, because it has other causes.
  if (/cannot allocate memory|out of memory|\bOOM(?:Killed)?\b/i.test(task.error ?? '')) return 'outOfMemory'
  if (task.state === 'complete') return 'completed'
  const code = formatExitCode(task, '') ?? '0'
  return code !== '0' && task.state === 'failed' ? { code } : undefined
}

function describeExit(task: Task, onNode: string): string {
  const isEarly = Date.parse(task.since) - Date.parse(task.createdAt) < EARLY_EXIT_MS
  const cause = getExitCause(task)
  if (cause === 'outOfMemory') return `Out of memory${onNode}`
  if (cause === 'completed') return 'Its command exits on its own (exit code 0)'
  if (cause !== undefined) return `Exits with code ${cause.code}${isEarly ? ' right after start' : ''}`
  if (task.error) return `The task cannot run${onNode}: ${task.error}`
  return task.state === 'rejected' ? `The task was rejected${onNode}` : `The task failed${onNode}`
}

/**
 * Docker's history may no longer have the last working task, so creating the folder is never the only advice.
 * @param previousNode another node on which the service has run
 */
export function missingPathRemedy(
  { error, slot }: Pick<Task, 'error' | 'slot'>,
  previousNode: string | undefined,
): string | undefined {
  if (
    !/bind source path does not exist|local volume: mount \/[^/].*flags: 0x[15]00.*no such file/i.test(
      error ?? '',
    )
  )
    return undefined
  if (slot === null)
    return 'If the path held data, mount its disk or restore a backup. Otherwise, add the path to that node, or exclude the node with a constraint.'
  return previousNode === undefined
    ? 'If the path held data, mount its disk, pin the service to the node that has it, or restore a backup. If the path is new, create it on one node, and pin the service there.'
    : `The service has run on ${previousNode}, so its data may be there. Pin it to that node, or restore a backup.`
}

/** What to do about a failure, in one or two sentences. Undefined if the error does not reveal a fix. */
export function remedyFor(
  task: Pick<Task, 'error' | 'phase' | 'image' | 'healthCheck' | 'cannotResolveReplicas'>,
  service: ServiceName,
): string | undefined {
  const error = task.error ?? ''
  if (task.phase === 'complete') {
    return 'Give the service a command that keeps running. If it should run only once, create a job, or set its restart condition to “on-failure”.'
  }
  if (failsToResolveItself(task.healthCheck ?? '', service))
    return 'The health check looks up the service’s own name, but Swarm publishes that name only after a task is healthy. Check 127.0.0.1 instead, without depending on other replicas.'
  if (task.cannotResolveReplicas)
    return 'The log shows a failed lookup of the service’s own tasks, but Swarm publishes a task’s address only after it is healthy. Start the server without waiting for other replicas, or disable the health check.'
  if (lacksFirewallRules(error)) return 'Restart Docker on that node.'
  if (MISSING_SUBPATH.test(error)) return 'Docker does not create a subpath. Create it in the volume.'
  if (hasLeftoverInterface(error))
    return 'On that node, run “ip link show type vxlan”, and delete the vx- interface with “ip link delete NAME”. Or reboot the node. Restarting Docker does not help.'
  if (error === PROBABLY_UNHEALTHY)
    return 'Swarmdeck could not inspect the container to confirm this. If the service should run only once, disable its health check.'
  if (lacksBuiltImage(task)) return MISSING_IMAGE_REMEDY
  if (mayLackCredentials(task))
    return 'Swarm keeps the credentials of the last deploy, even after a restart. If the image is private, send the current ones. To see the registry’s error, pull the image on that node.'
  if (isPullFailure(error))
    return (
      classifyPullFailure(error)?.remedy ??
      'Docker does not report why the pull failed. To see the cause, pull the image on that node.'
    )
  if (/port is already allocated|address already in use|failed to bind host port/i.test(error)) {
    return 'Publish a different port, or stop the process that uses this port.'
  }
  if (isPoolOverlapError(error)) {
    return 'Remove the local network on that node (see docker network ls), or recreate one of the two networks with another subnet.'
  }
  if (/non-zero exit \(132\)/.test(error)) {
    return 'The image needs processor features that this node lacks. MongoDB needs AVX or ARMv8.2. Use another node, or give the virtual machine the host’s processor type.'
  }
  return mountRemedy(error) ?? undefined
}
