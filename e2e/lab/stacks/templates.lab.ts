// Checks that a real swarm accepts every built-in template. The test swarm cannot pull the real images, so
// they are replaced with a test image from its local registry.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hasLab } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { removeStack } from '#testing/lab/labStack.ts'
import { tryTemplate } from '#testing/stacks/tryTemplate.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { builtInTemplates } from '../../../src/main/features/stacks/templates/builtIn/index.ts'

const stack = 'tmpl'
const image = 'registry.lab:5000/chatty:1.0'

describe.skipIf(!hasLab)('templates, on the lab', () => {
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp()
  })
  afterAll(async () => {
    await removeStack(stack)
    await lab.close()
  })

  it.each(builtInTemplates.map(({ entry }) => [entry.name, entry] as const))(
    '%s',
    async (_, { id, fields }) => {
      await removeStack(stack)
      const { connectionId, context } = lab
      const values = fields.map(({ name, of, value }) => [
        name,
        of === 'port' ? '18096' : value || 'a@example.com',
      ])
      const answers = { node: 'node1', domain: '', port: 18_095, values: Object.fromEntries(values) }
      const source = await lab.app.handlers.templates.files(
        { connectionId, catalogue: '', id, stack, answers },
        context,
      )
      const files = source.files.map((each) => ({
        ...each,
        text: each.text.replaceAll(/^( +image:) .*$/gm, `$1 ${image}`),
      }))
      const plan = await lab.app.handlers.stacks.plan(
        { connectionId, stack, prune: false, resolveImage: 'always', source: { ...source, files } },
        context,
      )
      expect(plan.findings.filter(({ severity }) => severity === 'error')).toEqual([])
      const started = await lab.run({ kind: 'stack.deploy', stack, plan: plan.id })
      const wanted = plan.items.filter(({ kind }) => kind === 'service').map(({ name }) => name)
      expect(wanted).not.toEqual([])
      // The substitute images behave differently from the real images, so check only that Docker accepts the
      // services.
      await eventually(async () => {
        const now = await lab.get(started)
        const existing = dockerOn(1, 'stack', 'services', stack, '--format', '{{.Name}}').split('\n')
        expect(existing.toSorted(), formatOperation(now)).toEqual(wanted.toSorted())
      })
      for (const { name, image: original = '' } of loadStack(source).file?.services ?? []) {
        const mode = dockerOn(
          1,
          'service',
          'inspect',
          '-f',
          '{{.Spec.EndpointSpec.Mode}}',
          `${stack}_${name}`,
        )
        expect(mode, name).toBe(/postgres|mariadb|mysql|redis|valkey/.test(original) ? 'dnsrr' : 'vip')
      }
      await lab.stop(started)
    },
  )

  // The test image serves only the path `/` on port 80. Audiobookshelf expects `/healthcheck` and Uptime Kuma
  // expects port 3001, so these two templates must be reported as failing.
  it.each([
    ['vaultwarden', 'works', 120_000],
    ['audiobookshelf', 'notHealthy', 15_000],
    ['uptime-kuma', 'noResponse', 45_000],
  ])('the trial of %s with a plain web server ends as %s', async (id, outcome, timeoutMs) => {
    await removeStack(stack)
    const template = builtInTemplates.find(({ entry }) => entry.id === id)
    const options = { image: 'registry.lab:5000/web:1.0', timeoutMs, stableMs: 1000 }
    expect(template && (await tryTemplate(lab, template, options))).toMatchObject({ outcome })
    expect(dockerOn(1, 'volume', 'ls', '-q', '--filter', 'name=trial_')).toBe('')
  })
})
