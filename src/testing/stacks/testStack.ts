// Deploys and changes a stack through the application's handlers.
import { action, type ActionInput } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { stackSource, type StackPlan, type StackSourceInput } from '#shared/model/swarm/stack.ts'
import type { TestApp } from '../appFixture.ts'

export function testStack({ handlers, context }: TestApp, connectionId: string, stack: string) {
  const { actions, stacks } = handlers
  const ofStack = { connectionId, stack }
  const run = async (input: ActionInput | null, ruleId?: string): Promise<Operation> => {
    const asRule = { ...context, caller: { ...context.caller, ...(ruleId && { ruleId }) } }
    const { id } = await actions.run({ connectionId, action: action.parse(input) }, asRule)
    const stop = new AbortController()
    try {
      for await (const _ of actions.watch(undefined, { ...context, signal: stop.signal })) {
        const operation = await actions.get({ operationId: id }, context)
        if (operation.state !== 'running') return operation
      }
    } finally {
      stop.abort()
    }
    throw new Error('The stream of operations ended.')
  }
  const plan = (source: StackSourceInput, resolveImage: StackPlan['resolveImage'] = 'always') =>
    stacks.plan(
      { ...ofStack, source: stackSource.parse(source), prune: false, resolveImage, pinStorage: false },
      context,
    )
  const revisions = () => stacks.revisions(ofStack, context)
  const saved = async () => {
    const [newest] = await revisions()
    return stacks.revision({ ...ofStack, revision: newest?.id ?? '' }, context)
  }
  return {
    run,
    plan,
    revisions,
    saved,
    preview: (input: ActionInput) => actions.preview({ connectionId, action: action.parse(input) }, context),
    deploy: async (...input: Parameters<typeof plan>) =>
      run({ kind: 'stack.deploy', stack, plan: (await plan(...input)).id }),
    savedText: async () => (await saved()).source.files[0]?.text ?? '',
    /** The changes, problems and drift that the plan would show. */
    redeploy: async () => {
      const { items, findings } = await plan((await saved()).source)
      const { services } = await stacks.drift(ofStack, context)
      return [
        ...items.filter(({ verb }) => verb !== 'leave').map(({ verb, name }) => `${verb} ${name}`),
        ...findings.filter(({ severity }) => severity !== 'note').map(({ code }) => code),
        ...services.map(({ service }) => `drift ${service}`),
      ]
    },
  }
}
