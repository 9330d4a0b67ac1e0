import { expect, it } from 'vitest'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { translateTemplate } from './translateTemplate.ts'

const site = { service: 'app', port: 80, path: '', domain: '', published: 8080 }

function translate(
  app: string,
  { sites = [] as (typeof site)[], isBuiltIn = false, previousCompose = '', rest = '' } = {},
) {
  const text = `services:\n  app: { ${app} }\n  vpn: { image: vpn }\n${rest}`
  const rendered = { source: sourceOf({ 'compose.yml': text }, undefined, { TOKEN: 'a' }), sites }
  const source = translateTemplate(rendered, { stack: 'shop', isBuiltIn, previousCompose })
  const { file } = loadStack(source)
  return { file, app: file?.services[0], record: readProjectRecord(source) }
}

it('runs a service without a device, but not without the network that it shares', () => {
  const notes = (app: string) => translate(`image: a, devices: [/dev/dri], ${app}`).record?.notes
  expect(notes('')).toMatchObject([{ severity: 'warning', code: 'cannotRun' }])
  expect(notes('network_mode: "service:vpn"')).toMatchObject([{ severity: 'error', code: 'cannotRun' }])
})

it('keeps a database’s port, and gives a built-in template no record', () => {
  expect(translate('image: postgres, ports: ["5432:5432"]', { isBuiltIn: true })).toMatchObject({
    app: { ports: [{ published: 5432 }] },
    record: null,
  })
})

it.each([
  ['a new service', {}, 'dnsrr'],
  ['a site', { sites: [site] }, undefined],
  ['a service that has a virtual IP', { previousCompose: 'services: { app: {} }' }, undefined],
  [
    'a service that has none',
    { previousCompose: 'services: { app: { deploy: { endpoint_mode: dnsrr } } }' },
    'dnsrr',
  ],
])('chooses the endpoint mode of %s', (_, options, mode) => {
  expect(translate('image: rabbitmq', options).app?.deploy?.endpoint_mode).toBe(mode)
})

it('keeps a secret external in an update', () => {
  const rest = 'secrets: { token: { environment: TOKEN } }'
  const secretOf = (previousCompose: string) =>
    translate('image: a, secrets: [token]', { rest, previousCompose }).file?.secrets['token']
  expect(secretOf('secrets: { token: { external: true } }')).toMatchObject({ external: true })
  expect(secretOf('')).toMatchObject({ file: './secrets/token' })
})

it('keeps a worker running', () => {
  expect(translate('image: worker').app).not.toHaveProperty('deploy.restart_policy')
})
