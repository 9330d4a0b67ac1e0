// Tests `convertCommand` together with the loader, which must accept its files.
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { convertCommand } from '#shared/compose/convertCommand.ts'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { stackRequests } from './buildDeployRequests.ts'
import { liveService } from './export/deployedObjectSchemas.ts'
import { loadStack } from './loadStack.ts'

function convert(command: string, env = {}) {
  const result = convertCommand(command)
  if (result === null || 'error' in result) throw new Error(JSON.stringify(result))
  const files = [{ path: 'stack.yml', text: result.compose }]
  const { file, problems } = loadStack(stackSource.parse({ files, compose: ['stack.yml'], env }))
  if (file === null || problems.some(({ severity }) => severity === 'error'))
    throw new Error(JSON.stringify(problems))
  const { Spec } = liveService.parse({ ID: '', Spec: stackRequests(file, 's', '1.47').services[0]?.spec })
  return {
    ...result,
    Spec,
    problems,
    container: Spec.TaskTemplate.ContainerSpec,
    flags: result.skipped.map(({ flag }) => flag),
  }
}

test.each([
  '$ sudo -E docker container run -dp80:80 --volume=$(pwd)/a:/a nginx',
  '# docker run -dp 80:80 -v `pwd`/a:/a nginx',
  'me@box:~$ docker run -p 0.0.0.0:80:80 \\\n> -v "$PWD"/a:/a nginx > /dev/null 2>&1',
  "```sh\r\n# Don't wait\r\ndocker run \\ \r\n -p 80:80 `#optional` \\\r\n # data\r\n -v ./a:/a \\ # here\r\n nginx # last\r\n```",
  'PS C:\\> docker run `\n -p 80:80 `\n -v ${PWD}\\a:/a `\n nginx',
  'docker run ^\n -p 80:80 ^\n -v %cd%\\a:/a nginx',
  'docker run \\  -p 80:80 \\  –volume “./a:/a” \\ nginx',
  'docker run -p 80:80\\\n -v ./a:/a\\\n nginx',
])('reads %j', (command) => {
  const { compose, flags } = convert(command)
  expect(parse(compose)).toEqual({
    services: { nginx: { image: 'nginx', ports: ['80:80'], volumes: ['a-data:/a'] } },
    volumes: { 'a-data': {} },
  })
  expect(flags).toEqual([expect.stringContaining('a:/a')])
})

test('names anonymous volumes without collisions, and keeps a relative folder shared', () => {
  const { compose } = convert(`docker run -v /data -v ~/.files:/a one
docker run --mount dst=/data -v $HOME/.files/:/b -v data:/c two`)
  expect(parse(compose)).toMatchObject({
    services: {
      one: { volumes: ['data2:/data', 'files:/a'] },
      two: { volumes: [{ source: 'data3' }, 'files:/b', 'data:/c'] },
    },
  })
})

test.each([
  'run -v /app/node_modules',
  'run -v ./html:/www:ro',
  'run -v ./app.conf:/conf',
  'run -v $PWD:/app',
  'run --tmpfs /data',
  'service create --mount dst=/data --replicas 2',
])('adds no volume for docker %s', (command) => {
  expect(parse(convert(`docker ${command} app`).compose)).not.toHaveProperty('volumes')
})

test.each([
  '',
  'nginx',
  "what's new",
  'docker ps',
  'services:\n  a:\n    command: |\n      docker run nginx',
])('ignores %j', (text) => expect(convertCommand(text)).toBeNull())

test.each([
  ['docker run -d', 'no image'],
  ['docker run -e', '-e needs a value'],
  ['docker run -e "A nginx', 'closing quote'],
  ['docker run --new value nginx', '--new is not a known flag'],
  ['docker run [OPTIONS] IMAGE', 'not an image name'],
])('rejects %j', (text, message) =>
  expect(convertCommand(text)).toEqual({ error: expect.stringContaining(message) }),
)

test('keeps literal dollars and substitutes variables', () => {
  const { container } = convert(
    `docker run -e 'A=$X' -e B=\\$X -e "C=$X$" -e D=no -e X -u $(id -u) app sh -c 'echo $X'`,
    { X: 'x', ID_U: '7' },
  )
  expect(container).toMatchObject({
    Env: ['A=$X', 'B=$X', 'C=x$', 'D=no', 'X=x'],
    User: '7',
    Args: ['sh', '-c', 'echo $X'],
  })
})

test('lists everything that it does not convert, also in the file', () => {
  const skipped = [
    '--gpus all',
    '--privileged',
    '--oom-score-adj -5',
    '--new=1',
    '--tmpfs /t:exec',
    '-v C:\\data:/d',
  ]
  const { container, flags, compose } = convert(
    `docker login -p hunter2 && docker -c prod run ${skipped.join(' ')} app:1`,
  )
  expect(container?.Image).toBe('app:1')
  expect(flags).toEqual(['docker login …', '-c prod', ...skipped])
  for (const flag of flags) expect(compose).toContain(`#   ${flag}: `)
})

test.each([
  '127.0.0.1:81:80',
  '127.0.0.1::80',
  '[::1]:81:80',
  '${IP}:81:80',
  '${WEB:-127.0.0.1:81}:80',
  'target=80,host_ip=127.0.0.1',
])('does not publish %s', (port) => {
  const { Spec, flags } = convert(`docker run -p ${port} app`)
  expect(Spec.EndpointSpec?.Ports).toEqual([])
  expect(flags).toEqual([`-p ${port}`])
})

test('converts the settings of a container to those of a service', () => {
  const { Spec } = convert(
    'docker run --name my.db -m 1k --restart on-failure:3 --net host --shm-size 1m -v d:/x -l traefik.enable=true app',
  )
  expect(Spec).toMatchObject({
    Name: 's_my-db',
    Labels: { 'traefik.enable': 'true' },
    TaskTemplate: {
      ContainerSpec: {
        Mounts: [
          { Target: '/dev/shm', TmpfsOptions: { SizeBytes: 1048576 } },
          { Source: 's_d-data', Target: '/x' },
        ],
      },
      Resources: { Limits: { MemoryBytes: 1024 } },
      RestartPolicy: { Condition: 'on-failure', MaxAttempts: 3 },
      Networks: [{ Target: 'host' }],
    },
  })
})

test('converts the long syntax of service create', () => {
  const { Spec, container } =
    convert(`docker service create -p published=53,target=54,mode=host --entrypoint 'sh -c'
    --mount 'src=nfs,dst=/b,ro,"volume-opt=o=addr=127.0.0.1,rw"' --secret src=key,target=t,mode=0400 app`)
  expect(Spec.EndpointSpec?.Ports).toMatchObject([{ PublishedPort: 53, TargetPort: 54, PublishMode: 'host' }])
  expect(container).toMatchObject({
    Command: ['sh', '-c'],
    Mounts: [
      {
        Source: 'nfs',
        ReadOnly: true,
        VolumeOptions: { DriverConfig: { Options: { o: 'addr=127.0.0.1,rw' } } },
      },
    ],
    Secrets: [{ SecretName: 'key', File: { Name: 't', Mode: 0o400 } }],
  })
})

test('writes one service for each command', () => {
  expect(parse(convert('docker run app:1; docker run app:2').compose)).toEqual({
    services: { app: { image: 'app:1' }, app2: { image: 'app:2' } },
  })
})

test('publishes no port on the host network', () => {
  const { Spec, flags } = convert('docker run -p 8123:80 --net=host app')
  expect(Spec.EndpointSpec?.Ports).toEqual([])
  expect(flags).toEqual(['-p 8123:80'])
})

test.each(['10', '10s'])('reads the stop timeout %s', (time) => {
  expect(convert(`docker run --stop-timeout=${time} app`).compose).toContain('stop_grace_period: 10s\n')
})

test.each([
  ['/a:/a:Z', true],
  ['/a:/a:z,ro', true],
  ['/a:/z', false],
  ['data:/a:Z', false],
])('reports an ignored SELinux label for %s: %s', (mount, isReported) => {
  const { problems } = convert(`docker run -v ${mount} app`)
  expect(problems.some(({ code }) => code === 'compose.selinuxLabel')).toBe(isReported)
})

test('applies earlier assignments, and lists the unused ones', () => {
  const { container, flags } = convert(`V=1
export TAG=$V.2 KEY='a $b' UNUSED=x
docker run -e KEY -e "A=$KEY" -e 'B=\${V}' app:\${TAG:-latest}
V=3`)
  expect(container).toMatchObject({ Image: 'app:1.2', Env: ['A=a $b', 'B=${V}', 'KEY=a $b'] })
  expect(flags).toEqual(['UNUSED= …', 'V= …'])
})

test.each(['A="x y"', 'A=1; A=$(date)', 'A=1; unset A', 'if x; then\nA=1\nfi'])(
  'keeps the variable after %j',
  (script) => {
    expect(convert(`${script}\ndocker run app $A`, { A: 'entered' }).container?.Args).toEqual(['entered'])
  },
)

test('limits the size of expanded variables', () => {
  expect(convertCommand(`A=x;${'A=$A$A;'.repeat(20)}docker run app`)).toEqual({
    error: expect.stringContaining('too long'),
  })
})
