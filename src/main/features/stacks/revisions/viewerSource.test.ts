import { expect, it } from 'vitest'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { stub } from '#testing/stub.ts'
import { getVisibleFiles } from './viewerSource.ts'

function read(web: object, files: Record<string, string>, role = 'viewer', rest = {}) {
  const compose = { services: { web: { image: 'nginx', ...web } }, configs: { page: { file: 'page' } } }
  const all = { 'stack.yml': JSON.stringify({ ...compose, ...rest }), page: '# Title\na=b', ...files }
  const source = stackSource.parse({
    files: Object.entries(all).map(([path, text]) => ({ path, text })),
    compose: ['stack.yml'],
  })
  const visible = getVisibleFiles(
    stub({ revision: { id: 'r', stack: 'shop' }, document: { source, secretFiles: [] } }),
    stub({ variables: { getKnown: () => ({ SAVED: '3' }) } }),
    stub({ access: { role } }),
  )
  return Object.fromEntries(
    visible.map(({ path, text }) => [path, text.replaceAll('hidden-from-viewers', '?')]),
  )
}

it.each(['\n', '\r\n'])('shows only the values of an env_file that a service has (%j)', (newline) => {
  const lines = ['# was OLD', '#A=OLD', 'A=OLD', 'A=new # kept', 'PIN=1234', 'B=OLD', 'hunter2', 'BARE']
  const files = { first: lines.join(newline), second: 'B=two' }
  const web = { env_file: ['first', 'second'], environment: { PIN: '1' } }
  expect(read(web, files)).toMatchObject({
    first: '\n\nA=?\nA=new # kept\nPIN=?\nB=?\n\nBARE',
    second: 'B=two',
    page: '# Title\na=b',
  })
  expect(read(web, files, 'operator')).toMatchObject(files)
})

it('hides comments, unused values and overridden values in .env', () => {
  const text = '# was OLD\nTAG=1234\nTAG=new # was OLD\nPIN=1234\nB="${TAG:-OLD} x"\nPASSWORD=hunter2'
  expect(read({ command: ['$TAG', '$B', '$PASSWORD'] }, { '.env': text })['.env']).toBe(
    '\nTAG=?\nTAG=new\nPIN=?\nB="new x"\nPASSWORD=?',
  )
})

it('leaves only the name if a saved variable overrides .env', () => {
  expect(read({ command: ['$SAVED'] }, { '.env': 'SAVED=1234' })['.env']).toBe('SAVED')
})

it('applies both rules if .env is also an env_file', () => {
  const web = { env_file: '.env', environment: { PIN: '1' } }
  expect(read(web, { '.env': 'A="b"\nPIN=1234\nPASSWORD=hunter2' })['.env']).toBe('A="b"\nPIN=?\nPASSWORD=?')
})

it('hides all values if the files no longer load', () => {
  expect(read({ env_file: 'app', image: '${LOST:?}', ports: 1 }, { app: 'A=b' })['app']).toBe('A=?')
})

it('hides a share password in a value that continues without indentation', () => {
  const text = 'volumes:\n  media:\n    driver_opts:\n      o: "username=ada,\\\npassword=hunter2"\n'
  expect(read({}, { 'stack.yml': text })['stack.yml']).toContain('username=ada,password=?')
})

it('reads a project’s env_file as Compose does, so that no line of a hidden value remains', () => {
  const text = 'A="b c" # was OLD\nB={{x}}\nKEY="OLD\nOLD_KEY\nOLD=="\nC=${A:-OLD}'
  const web = { env_file: 'app', environment: { KEY: '1' } }
  const record = { 'x-swarmdeck': { origin: 'files', translator: 2 } }
  expect(read(web, { app: text }, 'viewer', record)['app']).toBe('A="b c"\nB={{x}}\nKEY=?\nC=?')
})
