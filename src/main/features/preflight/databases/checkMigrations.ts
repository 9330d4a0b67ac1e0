// Refuses a new image without its migration, and a migration that a rule or a service's rollback would run.
import { listAwaitedJobs } from '#shared/compose/startOrder.ts'
import { BEFORE_LABEL, isRunOnce, type Service } from '#shared/model/swarm/service.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { replicaCount } from '../../services/index.ts'
import { type Facts, warning, type Check, type PreflightProblem } from '../check.ts'
import { readTasks } from '#core/actions/readTasks.ts'

const refuse = (name: string, message: string, hint: string): PreflightProblem[] => [
  {
    ...warning('plan.migrationOrder', name, message, hint),
    harm: { kind: 'outage', code: 'engine.conflict' },
  },
]

export const checkMigrations: Check = async (services, facts) =>
  (await Promise.all(services.map((each) => checkService(each, services, facts)))).flat()

async function checkService(
  { id, name, before, after, partOf, isRollback, lookup }: ProposedService,
  proposed: readonly ProposedService[],
  { engine, state, isRevert, isUnattended, signal }: Facts,
): Promise<PreflightProblem[]> {
  const [current, next] = [imageOf(before ?? after), imageOf(after)]
  if ((current === next && !isRollback) || partOf === 'rollback' || replicaCount(after) === 0) return []
  const all = [...state.services.values()]
  if (
    !partOf &&
    (isRollback || isUnattended) &&
    all.some(({ labels }) => listAwaitedJobs(labels).includes(name))
  )
    return refuse(
      name,
      `The migration ${name} would run outside a deploy.`,
      'Deploy or roll back its stack instead.',
    )
  const isNext = (image: string): boolean =>
    image === next || image === lookup?.image || (image !== current && image === withoutDigest(next))
  // A deployed file may give a migration another tag on purpose.
  const hasSameCode = ({ image, labels }: Service): boolean =>
    partOf
      ? BEFORE_LABEL in labels && withoutDigest(image) === withoutDigest(current)
      : BEFORE_LABEL in labels || parseImage(image).path === parseImage(current).path
  const awaited = listAwaitedJobs(after.Labels ?? {})
  const skipped = all.find(
    (job) =>
      awaited.includes(job.name) &&
      isRunOnce(job) &&
      hasSameCode(job) &&
      !(isNext(job.image) && (partOf || job.health === 'complete')) &&
      !proposed.some((each) => each.id === job.id && each.restarts),
  )
  if (skipped === undefined || isRollback || isRevert) return []
  const history = await readTasks(engine, { service: [id ?? name] }, signal)
  if (history.some(({ image }) => isNext(image))) return []
  const message = `${name} would run a new image without its migration ${skipped.name}.`
  return refuse(name, message, `Deploy the stack with the new image for both ${name} and ${skipped.name}.`)
}
