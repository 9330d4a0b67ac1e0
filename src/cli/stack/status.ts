import type { HealthReason } from '../../shared/model/cluster.ts'
import { capitalize, withoutDigest } from '../../shared/text/strings.ts'
import type { Report } from './report.ts'
import type { Session } from './session.ts'

const colors = { healthy: 'green', degraded: 'yellow', critical: 'red' } as const

/** Returns the exit code. */
export async function showStatus(session: Session, report: Report): Promise<number> {
  const { client, connectionId, terminal } = session
  const { stack } = session.options
  const call = { signal: session.startDeadline() }
  const cluster = await client.cluster.health({ connectionId }, call)
  const services = stack === '' ? [] : (await client.stacks.get({ connectionId, stack }, call)).members
  const ids = new Set(services.map(({ id }) => id))
  const isRelevant = ({ kind, link }: HealthReason) =>
    stack === '' || kind === 'quorumLost' || ids.has(link?.id ?? '')
  const [reasons, ongoing] = [cluster.reasons.filter(isRelevant), cluster.ongoing.filter(isRelevant)]
  const worst = reasons.find(({ severity }) => severity === 'critical') ?? reasons[0]
  const overall = stack === '' ? cluster.overall : (worst?.severity ?? 'healthy')
  report.health = { overall, reasons, ongoing }
  if (stack !== '')
    report.services = services.map(({ name, image, health, running, desired }) => ({
      name,
      image,
      health,
      running,
      desired,
    }))

  const width = Math.max(0, ...services.map(({ name }) => name.length))
  terminal.out(
    {
      text: `${stack === '' ? 'Swarm' : `Stack ${stack}`} on ${session.address}: ${overall}`,
      color: colors[overall],
    },
    ...services.map(
      ({ name, running, desired, image, health }) =>
        `  ${name.padEnd(width)}  ${(health === 'complete' ? health : `${running}/${desired}`).padEnd(8)}  ${withoutDigest(image)}`,
    ),
    ...reasons.map((reason) => ({
      text: `${capitalize(reason.severity)}: ${formatReason(reason)}`,
      color: colors[reason.severity],
    })),
    ...ongoing.map((reason) => `Note: ${formatReason(reason)}`),
  )
  return overall === 'healthy' ? 0 : 1
}

export const formatReason = ({ text, because, evidence, remedy }: HealthReason): string =>
  [text, because, evidence, remedy].filter(Boolean).join('\n  ')
