import { expect, it } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { defineTemplate } from './defineTemplate.ts'
import { fillTemplate } from './fillTemplate.ts'
import { upgradeTemplate } from './upgradeTemplate.ts'

const { signal } = new AbortController()
const target = { nodes: [], services: [], proxy: null }
const answers = { node: '', domain: '', port: null, values: {} }

const createTemplate = (image: string, setting = '') =>
  defineTemplate({
    id: 'db',
    name: 'Database',
    version: '',
    sentence: '',
    category: 'Websites',
    memory: '',
    checkedAgainst: [],
    firstVisit: { access: 'none', note: '' },
    compose: `services:\n  db:\n    image: ${image}\n    ${setting}\n`,
  })
const install = (image: string, setting = '') =>
  fillTemplate(createTemplate(image, setting), { stack: 'shop', answers, previousValues: {} }, target, signal)
const readMode = (source: StackSource) => loadStack(source).file?.services[0]?.deploy?.endpoint_mode || 'vip'

it.each([
  ['redis:8', '', 'dnsrr'],
  ['redis:8', 'ports: ["6379:6379"]', 'vip'],
  ['redis:8', 'deploy: { endpoint_mode: vip }', 'vip'],
  ['nginx:1', '', 'vip'],
])('installs %s with “%s” as %s', async (image, setting, mode) => {
  expect(readMode(await install(image, setting))).toBe(mode)
})

it.each(['vip', 'dnsrr'])('an update keeps %s', async (mode) => {
  const { template, ...source } = await install('redis:8')
  if (template === undefined) throw new Error('The template was not recorded.')
  const compose = mode === 'vip' ? 'services:\n  db:\n    image: redis:8\n' : template.compose
  const files = source.files.map((file) => ({ ...file, text: compose }))
  const deployed = { ...source, files, template: { ...template, compose } }
  const options = { variables: {}, git: { env: process.env }, signal }
  const updated = await upgradeTemplate(createTemplate('redis:8.4'), deployed, 'shop', target, options)
  expect(updated.source.files[0]?.text).toContain('redis:8.4')
  expect(readMode(updated.source)).toBe(mode)
})
