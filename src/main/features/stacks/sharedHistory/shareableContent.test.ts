import { expect, test } from 'vitest'
import { stackSource, type StackSourceInput } from '#shared/model/swarm/stack.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { LITERAL_HEADER } from '#shared/compose/parseEnvStatement.ts'
import { loadStackRequests } from '../revisions/compareRevisions.ts'
import { toShareableContent } from './shareableContent.ts'

async function share(texts: Record<string, string>, rest: Partial<StackSourceInput> = {}) {
  const files = Object.entries(texts).map(([path, text]) => ({ path, text }))
  const source = stackSource.parse({ files, compose: ['compose.yml'], ...rest })
  const stored = revisionFixture(1, { source, variables: Object.keys(source.env) })
  const content = await toShareableContent(stored, source.env, new AbortController().signal)
  if (content === null) throw new Error('The files are invalid.')
  const { record, values } = content
  const received = {
    ...source,
    env: values.env,
    files: [...record.document.source.files, ...values.envFiles],
  }
  expect(loadStackRequests(received, 'shop')).toEqual(loadStackRequests(source, 'shop'))
  expect(JSON.stringify(content)).not.toContain('hidden')
  expect(JSON.stringify(record)).not.toContain('shown')
  return values
}

test.each([
  ['LF', (text: string) => text],
  ['CRLF and a byte order mark', (text: string) => `\uFEFF${text.replaceAll('\n', '\r\n')}`],
  ['CR', (text: string) => text.replaceAll('\n', '\r')],
])('shares only the values that Docker shows, in files with %s', async (_, format) => {
  const { env, variables } = await share(
    {
      'compose.yml': `x-note: \${NOTE_TOKEN} \${PIN_SECRET}
services:
  web:
    image: web
    command: \${ARGS}
    ports: ["\${PORTS}"]
    env_file: [a.env]
    environment: {URL: "\${URL}", MODE: fixed, GIVEN: "\${GIVEN}", FLAG: "\${FLAG}"}
    configs: [site]
    stop_grace_period: \${GRACE}
    deploy: {resources: {limits: {memory: "\${MEMORY}"}}}
  api: {image: api, env_file: [b.env]}
configs: {site: {file: site.conf}}`,
      '.env': format(
        'PASSWORD=hidden1\n# PASSWORD=hidden2\nexport PASSWORD="shown1 # a" # was hidden\nURL=db://${PASSWORD}@db # hidden\nUNUSED="hidden3\nhidden4"\nGIVEN=hidden5\nX=hidden6\nFLAG=${X:+shown5}\n# old password = hidden9\n',
      ),
      'a.env': format('# It was hidden\nMODE=hidden7\nKEY=shown2\n'),
      'b.env': format('KEY="shown3\nOTHER=shown6"\n'),
      'site.conf': 'listen=80',
    },
    {
      env: {
        GIVEN: 'shown4',
        SPARE: 'web',
        NOTE_TOKEN: 'hidden8',
        PIN_SECRET: '4711',
        ARGS: 'serve --fast',
        PORTS: '8080:80',
        GRACE: '1m30s',
        MEMORY: '512M',
      },
    },
  )
  expect(variables.filter((name) => !(name in env))).toEqual(['NOTE_TOKEN', 'PIN_SECRET'])
  expect(env).not.toHaveProperty('SPARE')
})

test('shares a .env file that is also an env_file', async () => {
  const text = 'A=shown1\nB="shown2"\n'
  const compose = 'services: {web: {image: web, env_file: .env, hostname: "${B}"}}'
  expect((await share({ 'compose.yml': compose, '.env': `# hidden\n${text}` })).envFiles).toMatchObject([
    { text },
  ])
})

test.each(['https://ada:hidden@git.test/a', 'https://hidden@git.test/a', 'ssh://git:hidden@git.test/a'])(
  'omits the credentials of %s, and the digests of secret files',
  async (url) => {
    const answers = { node: '', domain: '', port: 80, values: {} }
    const template = {
      catalogue: url,
      id: '',
      name: '',
      version: '',
      digest: '',
      answers,
      compose: '',
      files: { 'password.txt': 'hidden' },
    }
    const git = { url, ref: '', path: '', commit: '' }
    expect((await share({ 'compose.yml': 'services: {web: {image: web}}' }, { git, template })).env).toEqual(
      {},
    )
  },
)

const PROJECT = 'x-swarmdeck: {origin: files, translator: 2}'

test('shares a project’s env files as written, without their comments and unused values', async () => {
  const lines = ['KEY="shown1\nshown2"', "FORMAT='{{ shown3 }}'", 'A=shown4', 'A=$A/${TOKEN}/shown5']
  const { envFiles, withheld } = await share(
    {
      'compose.yml': `${PROJECT}\nservices: {web: {image: web, env_file: [a.env, raw.env], environment: {OLD: new}}}`,
      'a.env': `${lines.join(' # hidden\n')}\nOLD="hidden1\nhidden2=="\n`,
      'raw.env': `${LITERAL_HEADER}\n# hidden\nRAW="shown6 $x" # shown7\n`,
    },
    { env: { TOKEN: 'shown8{{' } },
  )
  expect(envFiles[0]?.text).toBe(`${lines.join('\n')}\nOLD\n`)
  expect(withheld).toEqual({})
})

test('withholds a line of a project’s env file whose default may be an old password', async () => {
  const compose = `${PROJECT}\nservices: {web: {image: web, env_file: a.env}}`
  const files = { 'compose.yml': compose, 'a.env': 'PASSWORD=${PASSWORD:-hidden}\nLOG=${LOG:-info}' }
  const { withheld } = await share(files, { env: { PASSWORD: 'shown1', LOG: 'shown2' } })
  expect(withheld).toEqual({ 'a.env': ['PASSWORD'] })
})

test('shares a value that only the translation used if the stack file has it', async () => {
  const { env, envFiles, variables } = await share(
    {
      'compose.yml': `services: { web: { image: web, volumes: ["/srv/data:/data"] } }
x-swarmdeck: { origin: folder, translator: "3", expanded: [DATA, PIN, NOTE, API_TOKEN], dropped: [OTHER] }`,
      '.env': 'PIN=1234\nOTHER=web\nAPI_TOKEN=web',
    },
    { env: { DATA: '/srv/data', NOTE: 'hidden' } },
  )
  expect([env, envFiles[0]?.text, variables]).toEqual([
    { DATA: '/srv/data' },
    'PIN\nOTHER\nAPI_TOKEN',
    ['DATA'],
  ])
})
