import { expect, test } from 'vitest'
import { withoutSecrets } from '#shared/actions/index.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import { mergeSettings } from './mergeSettings.ts'

const app = { kind: 'app.settings', app: 'shop' } as const
const spec = rawSpec.parse({
  Name: 'shop',
  Mode: { Replicated: {} },
  Labels: {
    'traefik.enable': 'true',
    'traefik.http.routers.shop.rule': 'Host(`a.test`) || Host(`theirs.test`)',
  },
  TaskTemplate: {
    Networks: [{ Target: 'theirs' }],
    ContainerSpec: {
      Env: ['EDITED=1', 'REMOVED=1', 'UNTOUCHED=theirs', 'MAIL_HOST=theirs'],
      Secrets: [{ SecretID: '1', SecretName: 'theirs' }],
      Mounts: [{ Type: 'volume', Source: 'theirs', Target: '/theirs' }],
    },
  },
})
const state = emptyClusterState({ state: 'idle' })
const address = { domains: ['a.test'], path: '', user: '', headers: {}, redirect: false }

test('applies only the edits, and keeps the changes of others', () => {
  const env = { EDITED: '1', REMOVED: '1', UNTOUCHED: '1', GONE: '1' }
  const from = { env, secrets: ['gone'], volumes: [], networks: [], address }
  const edits = {
    env: { EDITED: '2', UNTOUCHED: '1', GONE: '1', ADDED: '2' },
    secrets: ['gone', 'mine'],
    volumes: [{ name: 'mine', path: '/mine' }],
    networks: ['mine'],
    address: { ...address, user: 'ada', password: 'new' },
  }
  expect(mergeSettings({ ...app, ...edits, from }, spec, state)).toEqual({
    ...app,
    env: { EDITED: '2', UNTOUCHED: 'theirs', MAIL_HOST: 'theirs', ADDED: '2' },
    secrets: ['mine', 'theirs'],
    volumes: [...edits.volumes, { name: 'theirs', path: '/theirs' }],
    networks: ['mine', 'theirs'],
    address: { ...edits.address, domains: ['a.test', 'theirs.test'] },
  })
})

test.each([
  ['changed', { UNTOUCHED: '1' }, { UNTOUCHED: 'mine' }],
  ['removed', { UNTOUCHED: '1' }, {}],
  ['added', {}, { UNTOUCHED: 'mine' }],
])('refuses if the form has %s a variable that someone else has set meanwhile', (_, from, env) => {
  expect(() => mergeSettings({ ...app, env, from: { env: from } }, spec, state)).toThrow(
    'The variable UNTOUCHED of shop changed in the meantime.',
  )
})

test('accepts the same change as someone else’s', () => {
  const action = { ...app, env: { UNTOUCHED: 'theirs' }, from: { env: { UNTOUCHED: '1', GONE: '1' } } }
  expect(mergeSettings(action, spec, state).env).toMatchObject({ UNTOUCHED: 'theirs' })
})

test('a script without `from` still replaces all variables', () => {
  expect(mergeSettings({ ...app, env: { A: '1' } }, spec, state).env).toEqual({ A: '1' })
})

test('the earlier values are masked like the new ones', () => {
  expect(JSON.stringify(withoutSecrets({ ...app, env: {}, from: { env: { A: 'hunter2' } } }))).not.toContain(
    'hunter2',
  )
})
