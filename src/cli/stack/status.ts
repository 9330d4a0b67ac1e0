import { describeBuiltImage, formatCode } from '#shared/compose/builtImages.ts'
import type { SiteCheck } from '#shared/model/apps/app.ts'
import type { StackRevision } from '#shared/model/swarm/stack.ts'
import { isBetweenRuns } from '#shared/model/swarm/service.ts'
import type { HealthReason } from '#shared/state/cluster.ts'
import { isUpdateSettled, listRunningImages } from '#shared/swarm/runningImages.ts'
import { capitalize, withoutDigest } from '#shared/text/strings.ts'
import { formatAdvice } from './formatAdvice.ts'
import type { Report } from './report.ts'
import type { ReaderSession } from './session.ts'

const colors = { healthy: 'green', degraded: 'yellow', critical: 'red' } as const

/** Other warnings, such as a name that only the visitors can resolve, do not prove a problem. */
const isBroken = ({ status, isCertificateMissing }: SiteCheck) => status === 'bad' || isCertificateMissing

const toReason = ({ url, status, cause, text, hint, record }: SiteCheck & { url: string }): HealthReason => ({
  severity: status === 'bad' ? 'critical' : 'degraded',
  kind: cause === 'certificate' ? 'siteCertificate' : 'siteDown',
  cause,
  text: `${url}: ${text}`,
  because: null,
  evidence: null,
  remedy: record === null ? hint : `${hint} DNS record: ${record}`,
  action: null,
  link: null,
})

/** Returns the exit code. */
export async function showStatus(session: ReaderSession, report: Report): Promise<number> {
  const { client, connectionId, terminal } = session
  const { stack } = session.options
  const call = { signal: session.startDeadline() }
  const [cluster, services, revisions] = await Promise.all([
    client.cluster.health({ connectionId }, call),
    stack === '' ? [] : client.stacks.get({ connectionId, stack }, call).then(({ members }) => members),
    stack === '' ? [] : client.stacks.revisions({ connectionId, stack }, call),
  ])
  const live = revisions.filter((each) => each.live)
  if (stack !== '') report.revisions = live
  const ids = new Set(services.map(({ id }) => id))
  const isRelevant = ({ kind, link, subject }: HealthReason) =>
    stack === '' ||
    kind === 'quorumLost' ||
    ids.has(link?.id ?? '') ||
    (kind === 'deployIncomplete' && subject === stack)
  const files = await session.findContainerFiles({ connectionId, services }, call.signal)
  const sites = stack === '' ? [] : await client.sites.check({ connectionId, stack }, call)
  const unready = sites.filter(({ status }) => status !== 'ok')
  const reasons = [...cluster.reasons.filter(isRelevant), ...files, ...unready.filter(isBroken).map(toReason)]
  // Without a saved cluster, the command cannot see any backup.
  const isKnown = ({ kind }: HealthReason) => kind !== 'notBackedUp' || session.options.cluster !== undefined
  const ongoing = [
    ...cluster.ongoing.filter(isRelevant).filter(isKnown),
    ...unready.filter((each) => !isBroken(each)).map(toReason),
  ]
  const worst = reasons.find(({ severity }) => severity === 'critical') ?? reasons[0]
  const overall = stack === '' ? cluster.overall : (worst?.severity ?? 'healthy')
  report.health = { overall, reasons, ongoing }
  const rows = await Promise.all(
    services.map(async (service) => {
      const { id, name, image, health, running, desired, update, nextRunAt } = service
      const tasks = isUpdateSettled(update)
        ? []
        : await client.services.tasks({ connectionId, service: id }, call)
      return {
        name,
        image,
        health,
        running,
        desired,
        runningImages: listRunningImages(service, tasks),
        nextRunAt,
      }
    }),
  )
  if (stack !== '') report.services = rows

  const isUpdating =
    overall === 'healthy' &&
    ongoing.some(({ kind }) => ['serviceUpdating', 'rolledBack', 'deployIncomplete'].includes(kind))
  const width = Math.max(0, ...services.map(({ name }) => name.length))
  terminal.out(
    {
      text: `${stack === '' ? 'Swarm' : `Stack ${stack}`} on ${session.address}: ${isUpdating ? 'updating' : overall}`,
      color: isUpdating ? 'yellow' : colors[overall],
    },
    ...(revisions.length > 0 && live.length === 0 ? ['No revision is live'] : []),
    ...live.map(
      (each) =>
        `Revision ${each.number} is ${each.live === 'all' ? '' : 'partly '}live${each.commit ? `: ${formatCode(each)}` : ''}`,
    ),
    ...rows.map(
      ({ name, running, desired, image, health, runningImages, nextRunAt }) =>
        `  ${name.padEnd(width)}  ${(health === 'complete' ? health : isBetweenRuns({ health, running, nextRunAt }) ? 'waiting' : `${running}/${desired}`).padEnd(8)}  ${formatImages(runningImages, image, revisions)}`,
    ),
    ...reasons.map((reason) => ({
      text: `${capitalize(reason.severity)}: ${formatReason(reason)}`,
      color: colors[reason.severity],
    })),
    ...ongoing.map((reason) => `Note: ${formatReason(reason)}`),
  )
  return overall === 'healthy' ? 0 : 1
}

export function formatImages(
  running: readonly string[],
  requested: string,
  revisions: readonly StackRevision[],
): string {
  // Digests are needed only to tell two builds of one tag apart.
  const isSameTag = running.some(
    (image) => image !== requested && withoutDigest(image) === withoutDigest(requested),
  )
  const format = (image: string) =>
    describeBuiltImage(image, revisions) ??
    (isSameTag ? image.replace(/(@sha256:\w{12})\w+$/, '$1') : withoutDigest(image))
  if (running.every((image) => image === requested)) return format(requested)
  return `${running.map(format).join(', ')} (requested: ${format(requested)})`
}

export const formatReason = ({ text, because, evidence, remedy, fixes }: HealthReason): string =>
  [text, because, evidence, ...formatAdvice(remedy, fixes).split('\n')].filter(Boolean).join('\n  ')
