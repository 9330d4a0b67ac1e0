// Reads a node's system details from Docker and the shell. Unavailable values are null and explained in
// `notes`.
import { z } from 'zod'
import type { AppError } from '#shared/errors.ts'
import type { NodeMachine } from '#shared/model/nodeConnection.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import type { Engine } from '../docker/engine.ts'
import { toAppError } from '../docker/toAppError.ts'
import { computeClockOffset } from '../hosts/clockOffset.ts'
import {
  containerdRootFunction,
  driverStatus,
  parseDockerDisks,
  usesContainerdStore,
} from '../hosts/dockerDisks.ts'
import type { Host, Shell } from '../hosts/host.ts'
import { parseRecord, text } from '../docker/fieldSchemas.ts'
import { readInfo, readVersion } from '../docker/api/system.ts'
import { readNodeCertificate } from './nodeCertificate.ts'

const count = z.number().int().nullish().catch(null)
const infoSchema = z.object({
  KernelVersion: text,
  Driver: text,
  DriverStatus: driverStatus,
  DockerRootDir: text,
  SystemTime: text,
  Containers: count,
  ContainersRunning: count,
})
type Info = z.infer<typeof infoSchema>

const DEFAULT_ROOT_DIR = '/var/lib/docker'

/**
 * Calls GET /info, then reads /proc/uptime, df and the node certificate through the shell.
 * @throws only if the signal aborts
 */
export async function readSystemDetails(host: Host, signal: AbortSignal): Promise<NodeMachine> {
  const notes: string[] = []
  const note = (label: string, error: AppError): void => void notes.push(`${label}: ${error.message}`)
  const attempt = async <T>(label: string, work: () => Promise<T>): Promise<T | null> => {
    try {
      return await work()
    } catch (error) {
      if (signal.aborted) throw error
      note(label, toAppError(error, label))
      return null
    }
  }
  const engine = await attempt('Docker', () => host.engine(signal))
  const shell = await attempt('Shell access', () => host.shell(signal))
  const infoWithOffset = engine && (await attempt('Docker', () => readInfoAndClockOffset(engine, signal)))
  const info = infoWithOffset?.info ?? null
  const rootDir = info?.DockerRootDir || DEFAULT_ROOT_DIR
  const facts = await attempt('Disk and uptime', async () =>
    shell !== null
      ? await readShellFacts(shell, rootDir, signal)
      : host.simulated !== undefined
        ? parseSimulatedFacts(await host.simulated('counters', signal))
        : null,
  )
  // A directory above Docker's may be closed to the login.
  const disk =
    shell && facts?.disk === null
      ? await attempt('Disk', () => readDiskAsRoot(shell, rootDir, signal))
      : facts?.disk
  const certificate =
    shell && (await attempt('Certificate', () => readNodeCertificate(shell, rootDir, signal)))
  return {
    certificate,
    kernel: info?.KernelVersion || facts?.kernel || null,
    ipvs: facts?.ipvs ?? null,
    storageDriver: info?.Driver || null,
    dockerRootDir: info?.DockerRootDir || null,
    disk: disk ?? null,
    ...(info !== null && usesContainerdStore(info) && facts?.imageStore
      ? { imageStore: facts.imageStore }
      : {}),
    uptimeSeconds: facts?.uptimeSeconds ?? null,
    clockOffsetMs: infoWithOffset?.clockOffsetMs ?? facts?.clockOffsetMs ?? null,
    containers:
      typeof info?.Containers === 'number' && typeof info.ContainersRunning === 'number'
        ? { running: info.ContainersRunning, total: info.Containers }
        : null,
    notes,
  }
}

async function readDiskAsRoot(shell: Shell, dir: string, signal: AbortSignal): Promise<NodeMachine['disk']> {
  const output = await shell.runOrThrow(`df -Pk ${shellQuote(dir)}`, { signal, asRoot: true })
  return parseDockerDisks(output.split('\n')[1] ?? '', '').disk
}

async function readInfoAndClockOffset(
  engine: Engine,
  signal: AbortSignal,
): Promise<{ readonly info: Info; readonly clockOffsetMs: number | null }> {
  await readVersion(engine, signal) // Connect first, so that the timing below excludes connecting.
  const sentAt = Date.now()
  const response = await readInfo(engine, signal)
  const receivedAt = Date.now()
  const info = parseRecord(infoSchema, response, 'system information')
  const hostTime = Date.parse(info.SystemTime)
  return { info, clockOffsetMs: computeClockOffset([{ sentAt, receivedAt, hostTime, resolutionMs: 1 }]) }
}

const simulatedCountersSchema = z.object({
  machine: z.object({ uptimeSeconds: z.number(), diskUsed: z.number(), diskTotal: z.number() }),
})

/** Demo nodes have no shell, so their values come from the simulated counters. */
function parseSimulatedFacts(response: unknown): ShellFacts {
  const { uptimeSeconds, diskUsed, diskTotal } = parseRecord(
    simulatedCountersSchema,
    response,
    'the simulated counters',
  ).machine
  const disk = { totalBytes: diskTotal, freeBytes: diskTotal - diskUsed }
  return { kernel: null, ipvs: null, uptimeSeconds: Math.floor(uptimeSeconds), disk, clockOffsetMs: null }
}

/**
 * Checks whether the IPVS kernel module is loaded, loadable or built in. Falls back to reading the kernel
 * config. Prints nothing if the result is unknown.
 */
export const ipvsCheckScript = `release=$(uname -r); deps=/lib/modules/$release/modules.dep
conf() { { gzip -dc /proc/config.gz || cat "/boot/config-$release"; } 2>/dev/null | grep 'CONFIG_IP_VS[ =]'; }
if [ -d /sys/module/ip_vs ]; then echo ipvs:yes
elif [ -r "$deps" ]; then
  if grep -qs '/ip_vs\\.ko' "$deps" "/lib/modules/$release/modules.builtin"; then echo ipvs:yes; else echo ipvs:no; fi
else case $(conf) in *=y) echo ipvs:yes;; *'not set') echo ipvs:no;; esac; fi`

interface ShellFacts {
  readonly kernel: string | null
  readonly ipvs: boolean | null
  readonly uptimeSeconds: number | null
  readonly disk: NodeMachine['disk']
  readonly imageStore?: NodeMachine['imageStore']
  readonly clockOffsetMs: number | null
}

async function readShellFacts(shell: Shell, rootDir: string, signal: AbortSignal): Promise<ShellFacts> {
  const sentAt = Date.now()
  const output = await shell.runOrThrow(
    `date +now:%s; uname -r | sed s/^/kernel:/; sed s/^/uptime:/ /proc/uptime; df -Pk ${shellQuote(rootDir)} 2>/dev/null | sed s/^/df:/
${containerdRootFunction}
images=$(containerd_root); echo "imageDir:$images"; df -Pk "$images" 2>/dev/null | sed s/^/imageDf:/
${ipvsCheckScript}`,
    { signal },
  )
  const receivedAt = Date.now()
  const getField = (name: string): string | null =>
    output
      .split('\n')
      .findLast((line) => line.startsWith(`${name}:`))
      ?.slice(name.length + 1) ?? null
  const number = (value: string | undefined | null): number | null =>
    value && Number.isFinite(Number(value)) ? Number(value) : null
  const { disk, imageDisk } = parseDockerDisks(getField('df') ?? '', getField('imageDf') ?? '')
  const imageDir = getField('imageDir')
  const hostTime = (number(getField('now')) ?? NaN) * 1000
  return {
    kernel: getField('kernel'),
    ipvs: getField('ipvs') === null ? null : getField('ipvs') === 'yes',
    uptimeSeconds: number(getField('uptime')?.split(' ')[0]),
    disk,
    imageStore: imageDir ? { dir: imageDir, disk: imageDisk } : undefined,
    clockOffsetMs: computeClockOffset([{ sentAt, receivedAt, hostTime, resolutionMs: 1000 }]),
  }
}
