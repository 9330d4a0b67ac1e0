// Checks on real Docker that containers get a project's values, and that only setup services stay stopped.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { createProjectFolder, labTerminal, type Files } from '#testing/stacks/projectFolder.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
/** The lab's kernel may lack IPVS. */
const DEPLOY = 'deploy: { endpoint_mode: dnsrr }'

describe.skipIf(!canStartLab)('a project on one node', () => {
  let lab: FreshLab
  const sh = async (script: string) => (await lab.exec('node1', 'sh', '-ec', script)).trim()
  function create(name: string, files: Files) {
    const project = createProjectFolder(name, files, labTerminal(lab, [1]))
    return async (...args: Parameters<typeof project.run>) => {
      const { code, out, err } = await project.run(...args)
      expect(code, out + err).toBe(0)
      return out + err
    }
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
  }, 600_000)
  afterAll(() => lab?.down())

  test('passes its values on whole, and skips the image’s entrypoint', async () => {
    const run = create('values', {
      Dockerfile: `FROM ${IMAGE}\nENTRYPOINT ["false"]\n`,
      'app.env': `PEM="-----BEGIN\\nabc\\n-----END"\nJSON='{\n  "a": "$b"\n}'\nORIGIN="^https://.*$"\nFILE={{ year }}/{{{title}}}\n`,
      'compose.yaml': `services:
  web:
    build: .
    entrypoint: []
    command: sleep 600
    env_file: app.env
    environment:
      HTTP_PROXY: ""
      REPORT: \${REPORT}
      MIXED: "{{.Task.Slot}} {{name}}"
      ESCAPED: '{{"{{"}}name}}'
    volumes: ["data:/{{data}}"]
    configs: [site]
    stop_grace_period: 0s
    ${DEPLOY}
volumes:
  data: { labels: { format: "{{name}}" } }
configs:
  site: { content: "password=\${DB_PASSWORD}" }
`,
    })
    const env = {
      HTTP_PROXY: 'http://proxy.test',
      REPORT: '{{range .}}{{.Message}}{{end}}',
      DB_PASSWORD: 'hunter2',
    }
    await run('up', { env })
    const container = await sh('docker ps -qf name=values_web')
    expect(JSON.parse(await sh(`docker inspect -f '{{json .Config.Env}}' ${container}`))).toEqual(
      expect.arrayContaining([
        'PEM=-----BEGIN\nabc\n-----END',
        'JSON={\n  "a": "$b"\n}',
        'ORIGIN=^https://.*$',
        'FILE={{ year }}/{{{title}}}',
        'HTTP_PROXY=',
        `REPORT=${env.REPORT}`,
        'MIXED=1 {{name}}',
        'ESCAPED={{name}}',
      ]),
    )
    expect(await sh(`docker exec ${container} sh -c 'cd "/{{data}}" && cat /site'`)).toBe('password=hunter2')
    expect(await run('up', { env })).toContain('No changes')
    await sh('docker stack rm values')
  })

  test('runs setup services once, and brings a server back after Docker restarts', async () => {
    const service = (name: string, script: string) => `  ${name}:
    image: ${IMAGE}
    command: [sh, -c, 'echo ${name} >>/runs/log; ${script}']
    volumes: [/srv/runs:/runs]
    ${DEPLOY}
`
    const server =
      service('server', 'trap "exit 0" TERM; while :; do sleep 0.2; done') + '    expose: [9000]\n'
    const run = create('setup', {
      'compose.yaml': `services:\n${service('seed', 'sleep 8')}${service('init', 'true')}${server}`,
    })
    const listRuns = async () => (await sh('sort /srv/runs/log')).split('\n')
    await sh('mkdir /srv/runs')
    expect(await run('up --progress plain')).toContain('--choose services.seed.deploy.restart_policy=keep')
    await eventually(async () => expect(await sh('docker service ps setup_seed')).toContain('Complete'))
    expect(await run('up')).toContain('No changes')

    await sh('service docker stop; service docker start')
    await eventually(
      async () => expect(await listRuns()).toEqual(['init', 'seed', 'server', 'server']),
      90_000,
    )
    await eventually(async () => expect(await run('status')).toContain(': healthy'))
  })
})
