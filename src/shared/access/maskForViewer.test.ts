import { expect, test } from 'vitest'
import { readAppRecord, toAppRecordLabel } from '../apps/appStateLabels.ts'
import { shellQuote } from '../text/shellQuote.ts'
import { maskForViewer } from './maskForViewer.ts'

const viewer = { role: 'viewer' } as const

test.each<[string, object]>([
  ['Docker’s variables', { Env: ['MODE=prod', 'APP_SALT=hunter2'] }],
  ['a map of variables', { env: { MODE: 'prod', APP_SALT: 'hunter2' } }],
  ['a list of variables', { env: [{ name: 'APP_SALT', value: 'hunter2' }] }],
  ['a change', { field: 'env', name: 'APP_SALT', from: 'hunter2', to: 'hunter2' }],
  ['a flag’s value', { Args: ['redis-server', '--requirepass', 'hunter2', '--port', '1'] }],
  ['a script', { Test: ['CMD-SHELL', 'check --password=hunter2 --quiet'] }],
  ['a label’s value', { Labels: { 'db.password': 'hunter2', tier: 'front' } }],
  ['an address', { detail: 'Cloning https://ada:hunter2@git.example/shop' }],
])('masks only the secret in %s, and only for a viewer', (_, value) => {
  expect(JSON.stringify(maskForViewer(value, viewer))).toBe(
    JSON.stringify(value).replaceAll('hunter2', '••••••'),
  )
  expect(maskForViewer(value, { role: 'operator' })).toBe(value)
})

test.each<[string, object]>([
  ['the name of a secret', { secret: 'shop_key', Secrets: [{ SecretName: 'shop_key' }] }],
  ['the path of a password', { Env: ['DB_PASSWORD_FILE=/run/secrets/db', 'AUTH_ENABLED=true', 'BARE'] }],
  ['a route', { labels: { 'traefik.http.routers.auth.rule': 'Host(`auth.example`)' } }],
  ['Swarmdeck’s labels', { labels: { 'swarmdeck.secret': 'shop_key', 'swarmdeck.version': '17.10' } }],
  ['a stack file', { source: { files: [{ path: 'stack.yml', text: 'password: example' }] } }],
])('keeps %s', (_, value) => {
  expect(maskForViewer(value, viewer)).toEqual(value)
})

test('masks a quoted variable in a Docker command', () => {
  const toCommands = (word: string) => ({
    commands: [`docker service update --env-add ${word} --env-add A=1 web`],
  })
  expect(maskForViewer(toCommands(shellQuote("APP_SALT=it's a\nsecret")), viewer)).toEqual(
    toCommands('APP_SALT=••••••'),
  )
})

test('an app’s record stays readable', () => {
  const source = { url: 'https://ada:hunter2@git.example/shop' }
  const before = 'migrate --password="hunter2"'
  const labels = toAppRecordLabel({ source, type: 'nodejs', port: 80, versions: [], before })
  expect(readAppRecord(maskForViewer({ labels }, viewer).labels)).toMatchObject({
    source: { url: 'https://ada:••••••@git.example/shop' },
    before: 'migrate --password=••••••',
  })
})
