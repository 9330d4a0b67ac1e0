// The update defaults that depend on real images. noDowntime.lab.ts counts the requests.
import { expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'

const WEB = 'registry.lab:5000/web:1.0'
const CHECKED = 'registry.lab:5000/checked:1'
const serve = (port: number) => `exec busybox httpd -f -p ${port} -h /www`
const site = (settings: string, node = 'node1') => `
    ${settings}
    environment: [VERSION]
    stop_grace_period: 0s
    labels: [traefik.enable=true, traefik.http.services.site.loadbalancer.server.port=80]
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname==${node}] } }`

async function start(services: string, files = {}) {
  const lab = await freshLab({ hosts: 2, managers: 1 })
  onTestFinished(() => lab.down())
  const compose = `services:${services}\nvolumes: { data: }`
  const project = createProjectFolder('shop', { 'compose.yaml': compose, ...files }, labTerminal(lab, [1, 2]))
  const shell = async (script: string) => (await lab.exec('node1', 'sh', '-ec', script)).trim()
  const run = async (line: string, VERSION: string) => {
    const { code, out, err } = await project.run(line, { env: { VERSION } })
    expect(code, out + err).toBe(0)
    return out + err
  }
  const inspect = async (key: string) => {
    const spec = JSON.parse(await shell(`docker service inspect -f '{{json .Spec}}' shop_${key}`))
    const { Healthcheck, Init } = spec.TaskTemplate.ContainerSpec
    return {
      order: spec.UpdateConfig?.Order,
      test: Healthcheck?.Test?.[1],
      probe: Healthcheck?.StartInterval,
      Init,
    }
  }
  return { project, shell, run, inspect }
}

test.skipIf(!canStartLab)('each site gets what its image allows', { timeout: 900_000 }, async () => {
  const { project, shell, run, inspect } = await start(
    `
  pulled:${site(`image: ${WEB}`, 'node2')}
  checked:${site(`image: ${CHECKED}`, 'node2')}
  bare:${site('build: ./bare')}
  otherport:${site(`image: ${WEB}\n    command: [sh, -c, '${serve(81)}']`)}
  slow:${site(`image: ${WEB}\n    user: '1000'\n    command: [sh, -c, 'sleep 40; ${serve(80)}']`)}
  uploads:${site(`image: ${WEB}\n    volumes: [data:/data]`)}
  worker: { build: ./bare, command: [busybox, sleep, 1d], restart: always, environment: [VERSION] }`,
    { 'bare/Dockerfile': `FROM ${WEB}\nRUN rm /bin/sh\nCMD ["busybox", "httpd", "-f", "-p", "80"]` },
  )
  await shell(
    `printf 'FROM ${WEB}\\nHEALTHCHECK CMD true' | docker build -q -t ${CHECKED} -; docker push -q ${CHECKED}; docker rmi ${CHECKED}`,
  )
  const plain = { order: 'stop-first' }
  const generated = { order: 'start-first', test: '/bin/sh', probe: 4e9 }
  const first = await run('up', '1')
  expect(first).toMatch(/pulled \(port 80\).* will get a health check, if the image has a shell/)
  for (const key of ['pulled', 'otherport', 'slow']) expect(await inspect(key), key).toEqual(generated)
  expect(await inspect('checked')).toEqual({ order: 'start-first', probe: 4e9 })
  for (const key of ['bare', 'uploads']) expect(await inspect(key), key).toEqual(plain)
  expect(await inspect('worker')).toEqual({ ...plain, Init: true })
  expect(await shell('docker stack ps -q shop | wc -l'), 'no task was replaced').toBe('7')
  expect(await shell('docker ps -aq --filter status=created')).toBe('')
  expect(await run('up', '1')).toContain('No changes')
  expect(await run('run pulled echo finished', '1')).toContain('finished')

  const planned = await run('up --dry-run', '2')
  expect(planned).toMatch(/bare \(no shell in its image.*uploads \(a writable mount\) will be briefly down/)
  const [overlap] = /--choose \S+/.exec(planned) ?? []
  const [remove] = /--choose services\.pulled\S+/.exec(first) ?? []
  project.write({ 'bare/Dockerfile': `FROM ${WEB}` })
  await run(`up ${overlap} ${remove}`, '2')
  for (const key of ['uploads', 'bare']) expect(await inspect(key), key).toEqual(generated)
  expect(await inspect('pulled')).toEqual(plain)
  expect(await run('up', '2'), 'the choices are stored').toContain('No changes')

  project.write({
    'bare/Dockerfile': `FROM ${WEB}\nRUN rm /bin/sh\nCMD ["busybox", "httpd", "-f", "-p", "80"]`,
  })
  const lost = await run('up', '2')
  expect(lost).toContain('bare (no shell in its image')
  expect(await inspect('bare')).toEqual(plain)
})
