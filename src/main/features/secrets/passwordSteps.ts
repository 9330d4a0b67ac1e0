// Orders the steps of a rotation that changes a password: the accounts, the databases' services, and their clients.
// Once the password has changed, every service needs the new version, so one failure does not stop the others.
import { errorMessage } from '#shared/util/errorMessage.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { markOldPasswords } from './oldPasswords.ts'
import type { PasswordChange } from './passwordChange.ts'
import type { AffectedService, RotationPlan } from './rotationPlan.ts'

export function createPasswordSteps(
  plan: RotationPlan,
  change: PasswordChange,
  move: (service: AffectedService, edit: (spec: RawSpec) => RawSpec) => Step,
) {
  const { databases, apps } = change.plan
  // A service that already has the new version may still be restarting.
  const started = (plan.existing?.users ?? []).map(({ serviceId: id, service: name }) => ({ id, name }))
  const others = [...started, ...apps.map(({ service }) => service)].map(({ id, name }) => ({
    id,
    name,
    stack: null,
    uses: [],
  }))
  const services = [...new Map([...others, ...plan.affected].map((each) => [each.id, each])).values()]
  const servers = services.filter(({ id }) => databases.some(({ service }) => service.id === id))
  const failures: string[] = []
  let remaining = services.length

  const toStep = (service: AffectedService, needs: readonly string[]): Step => {
    const { id, name } = service
    const attached = apps.filter((app) => app.service.id === id)
    const step = move(service, (spec) =>
      attached.reduce((next, app) => app.withPassword(next, change.password), spec),
    )
    return {
      id,
      needs,
      title: attached.length > 0 ? `Update the variables of ${name}` : step.title,
      async *run(tools, signal) {
        let detail: string
        try {
          const outcome = yield* step.run(tools, signal)
          if (outcome.state !== 'stopped') remaining -= 1
          if (outcome.state !== 'superseded') return outcome
          detail = outcome.detail
        } catch (error) {
          if (signal.aborted) return { state: 'stopped' }
          remaining -= 1
          detail = errorMessage(error)
        }
        failures.push(name)
        return { state: 'failed', detail, facts: { services: [name] } }
      },
    }
  }
  const markStep: Step = {
    title: 'Record the old password’s versions',
    needs: ['password', ...services.map(({ id }) => id)],
    always: true,
    async *run(tools, signal) {
      if (change.state !== 'changed') return { state: 'skipped', detail: '' }
      yield { detail: `Labeling ${plan.to}` }
      await markOldPasswords(await tools.engine(signal), plan, change.listOldVersions(), signal)
      return { state: 'done', detail: '' }
    },
  }
  const describeState = (): string =>
    ({
      unchanged: 'The password was not changed. ',
      unknown: `The database may have either password, so switch to ${plan.to} again. `,
      changed: `The password is now the one in ${plan.to}. `,
    })[change.state]
  // The clients restart together, because each is locked out until then.
  const beforeClients = ['password', ...servers.map(({ id }) => id)]
  return {
    steps: [
      { ...change.step(), id: 'password' },
      ...servers.map((each) => toStep(each, ['password'])),
      ...services.flatMap((each) => (servers.includes(each) ? [] : toStep(each, beforeClients))),
      markStep,
    ],
    gates: services.map(({ id, name }) => ({ id, label: name })),
    describeState,
    describeFailures: () =>
      failures.length === 0
        ? undefined
        : ({
            state: 'failed',
            detail: `${describeState()}${formatList(failures, 20)} failed to restart with it`,
          } as const),
    // With a leftover, the operation stays in the journal when Swarmdeck quits.
    leftovers: () =>
      (change.state !== 'unchanged' || plan.existing !== null) && remaining > 0
        ? [
            `Some services may have the old password until Swarmdeck starts again, or you switch to ${plan.to}`,
          ]
        : [],
  }
}
