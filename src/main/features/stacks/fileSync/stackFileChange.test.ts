import { expect, test } from 'vitest'
import { serviceChange } from '#shared/services/serviceChange.ts'
import { withSetting } from '#shared/services/serviceSettings.ts'
import { liveNetwork, liveService } from '#core/compose/export/deployedObjectSchemas.ts'
import { stackRequests } from '#core/compose/buildDeployRequests.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import { applyChangeToFile } from './stackFileChange.ts'

const text = `# The shop
x-limits: &limits
  resources:
    limits: { memory: 768M } # measured in May
services:
  api:
    image: 'shop/api:2.14.1' # see the release notes
    environment:
      - PAY_TIMEOUT=2000
      # Ask Ada first
      - LOG_LEVEL=info
      - DB=\${DB_ADDRESS}
    ports:
      - "8080:80" # for the office
      - "9090:90"
    deploy: *limits
  web:
    image: shop/web:1
    deploy: *limits
`

function changed(...changes: readonly unknown[]): string {
  const source = {
    files: [{ path: 'shop.yml', text, encoding: 'utf8' as const }],
    compose: ['shop.yml'],
    env: { DB_ADDRESS: 'db' },
    profiles: [],
  }
  const { file } = loadStack(source)
  if (file === null) throw new Error('The test file cannot be loaded.')
  const requests = stackRequests(file, 'shop', '1.51')
  const before = rawSpec.parse({ ...requests.services[0]?.spec, Name: 'shop_api' })
  const names = { networks: [], secrets: [], configs: [] }
  const after = changes.reduce(
    (spec: Readonly<Record<string, unknown>>, each) => withSetting(spec, serviceChange.parse(each), names),
    before,
  )
  const live = {
    stack: 'shop',
    services: [liveService.parse({ ID: 'api', Spec: before })],
    networks: requests.networks.map(({ name, body }) => liveNetwork.parse({ ...body, Id: name, Name: name })),
    secrets: [],
    configs: [],
    pools: { ranges: [], size: 24 },
  }
  return applyChangeToFile(source, live, [before, rawSpec.parse(after)]).after
}

test('rewrites only changed values, and preserves comments, quotes and lists', () => {
  const api = `    image: 'shop/api:2.14.0' # see the release notes
    environment:
      - PAY_TIMEOUT=4000
      # Ask Ada first
      - LOG_LEVEL=info
      - DB=\${DB_ADDRESS}
    ports:
      - "8080:80" # for the office
      - "9191:90"
    deploy:
      resources:
        limits: {memory: 1G} # measured in May
`
  const expected = text.replace(/ {4}image: 'shop[^]*?deploy: \*limits\n/, api)
  expect(
    changed(
      { field: 'image', to: 'shop/api:2.14.0' },
      { field: 'env', name: 'PAY_TIMEOUT', to: '4000' },
      { field: 'limits.memoryBytes', to: 2 ** 30 },
      {
        field: 'ports',
        to: [
          { published: 8080, target: 80 },
          { published: 9191, target: 90 },
        ],
      },
    ),
  ).toBe(expected)
})

test('does not overwrite a variable reference or write a password to the file', () => {
  expect(() => changed({ field: 'env', name: 'DB', to: 'other' })).toThrow(/the variable DB_ADDRESS/)
  expect(() => changed({ field: 'env', name: 'DB_PASSWORD', to: 'hush' })).toThrow(/^(?!.*hush).*DB_PASSWORD/)
})
