import { parseImage } from '../../main/core/docker/imageReference.ts'
import { AppError } from '../../shared/errors.ts'
import { normalizeRegistry } from '../../shared/model/containers/registry.ts'
import type { StackPlan, StackSource } from '../../shared/model/swarm/stack.ts'
import { formatPlan, formatWarnings, hasChanges } from './formatPlan.ts'
import type { Report } from './report.ts'
import type { Session } from './session.ts'

/** Prints the plan. Then throws AppError `stack.blocked` if the plan has errors that prevent the deploy. */
export async function showPlan(session: Session, source: StackSource, report: Report): Promise<StackPlan> {
  const { client, connectionId, options, terminal } = session
  const { stack, prune, resolveImage, renewCredentials } = options
  if (options.withRegistryAuth && options.cluster !== undefined)
    await assertRegistryCredentials(session, source)
  const plan = await client.stacks.plan(
    { connectionId, stack, source, prune, resolveImage, renewCredentials, versionObjects: true },
    { signal: session.startDeadline() },
  )
  report.changes = hasChanges(plan)
  report.plan = {
    items: plan.items,
    findings: plan.findings,
    dataRisks: plan.dataRisks ?? [],
    outageRisks: plan.outageRisks ?? [],
  }
  const willAsk = terminal.confirm !== null && !options.yes
  if (!options.quiet || willAsk) terminal.out(...formatPlan(plan, session.address))
  terminal.err(...formatWarnings(plan))
  if (plan.blocked)
    throw new AppError('stack.blocked', `${stack} cannot be deployed, because its plan has errors.`, {
      hint: 'Nothing was changed.',
    })
  return plan
}

async function assertRegistryCredentials({ client }: Session, source: StackSource): Promise<void> {
  const credentials = await client.registries.list()
  for (const { image } of (await client.stacks.check({ source })).services) {
    const server = normalizeRegistry(parseImage(image).registry)
    const matching = credentials.filter((entry) => entry.server === server)
    if (matching.length > 0 && matching.every(({ kept }) => kept === 'missing'))
      throw new AppError(
        'input.invalid',
        `The saved credentials for ${server} are not available, because the command line cannot read the desktop app’s keychain.`,
        {
          hint: `Run docker login ${server}, or set DOCKER_AUTH_CONFIG. If you saved the credentials while running swarmdeck serve, pass the same --key-file.`,
        },
      )
  }
}
