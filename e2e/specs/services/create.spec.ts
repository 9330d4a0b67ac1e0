// The form for creating a service.
import { expect, test } from '../../fixtures/cluster.ts'
import { CreateService } from '../../pages/createService.ts'

const web = 'registry.lab:5000/web:1.0'

test('the form and the Docker command that it shows create the same service', async ({
  cluster,
  docker,
  swarm,
}) => {
  // The test fills in about forty fields.
  test.slow()
  await docker('node1', 'network', 'create', '--driver', 'overlay', 'back')
  const screen = await cluster.open('services/new')
  const form = new CreateService(screen.page)
  await form.name.fill('shop')
  await form.image.fill(web)
  await form.replicas.fill('2')
  await form.fill(form.section('Basics'), { Arguments: `httpd -f -p 80 -h "/www"` })
  const port = await form.add('Ports', 'port')
  await form.fill(port, { Published: '18080', 'Container port': '80' })
  await form.choose(port, 'Mode', 'Host: where the task runs')
  await form.addPair('Environment', 'variable', 'COLOUR', 'deep blue')
  const volume = await form.add('Mounts', 'mount')
  await form.fill(volume, { Volume: 'shop-data', 'Container path': '/data' })
  const folder = await form.add('Mounts', 'mount')
  await form.choose(folder, 'Type', 'Folder')
  await form.fill(folder, { 'Folder on the node': '/tmp', 'Container path': '/host' })
  await folder.getByRole('checkbox', { name: 'Read-only' }).check()
  await form.expand('Networks', 'Labels', 'Placement', 'Resources', 'Health check')
  await form.choose(form.section('Networks'), 'Attached to', 'back')
  await screen.page.keyboard.press('Escape')
  await form.addPair('Labels', 'label', 'team', 'blue')
  await form.addPair('Labels', 'container label', 'tier', 'front')
  await form.section('Placement').getByRole('button', { name: 'Add constraint' }).click()
  await form.fill(form.section('Placement'), { 'Max tasks per node': '1' })
  await form
    .section('Placement')
    .getByLabel('Constraint 1', { exact: true })
    .first()
    .fill('node.role==worker')
  await form.fill(form.section('Resources'), { 'CPU limit': '0.5', 'Memory limit': '64MiB' })
  await form.enableSection('Updates')
  await form.fill(form.section('Updates'), { Delay: '1s', 'Monitor period': '2s', 'Max failure ratio': '25' })
  await form.choose(form.section('Updates'), 'Order', 'Start first')
  await form.choose(form.section('Updates'), 'On failure', 'Roll back')
  await form.enableSection('Rollbacks')
  await form.fill(form.section('Rollbacks'), { 'Tasks at a time': '2' })
  await form.enableSection('Restart')
  await form.fill(form.section('Restart'), { 'Restart delay': '2s' })
  const health = form.section('Health check')
  await health.getByText('Shell command', { exact: true }).click()
  await form.fill(health, { Command: 'wget -q -O /dev/null http://127.0.0.1/', Interval: '1s' })

  await expect(form.consequences).toContainText('2 tasks')
  await expect(form.consequences).toContainText(/2 of 3.*node\.role==worker/)
  const command = await form.command()
  await form.submit('Create shop').click()
  await expect(screen.title).toHaveText('shop')
  await screen.operations.expectDone('Creating shop')

  const created = await docker.inspect('service', 'shop')
  expect(created.Spec).toMatchObject({
    Labels: { team: 'blue' },
    Mode: { Replicated: { Replicas: 2 } },
    UpdateConfig: {
      Parallelism: 1,
      Delay: 1e9,
      Monitor: 2e9,
      Order: 'start-first',
      FailureAction: 'rollback',
      MaxFailureRatio: 0.25,
    },
    RollbackConfig: { Parallelism: 2, FailureAction: 'pause' },
    EndpointSpec: {
      Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 18080, PublishMode: 'host' }],
    },
    TaskTemplate: {
      ContainerSpec: {
        Args: ['httpd', '-f', '-p', '80', '-h', '/www'],
        Env: ['COLOUR=deep blue'],
        Labels: { tier: 'front' },
        Mounts: [
          { Type: 'volume', Source: 'shop-data', Target: '/data' },
          { Type: 'bind', Source: '/tmp', Target: '/host', ReadOnly: true },
        ],
        Healthcheck: { Test: ['CMD-SHELL', 'wget -q -O /dev/null http://127.0.0.1/'], Interval: 1e9 },
      },
      Placement: { Constraints: ['node.role==worker'], MaxReplicas: 1 },
      Resources: { Limits: { NanoCPUs: 5e8, MemoryBytes: 67_108_864 } },
      RestartPolicy: { Condition: 'any', Delay: 2e9 },
      Networks: [{ Target: (await docker.inspect('network', 'back')).Id }],
    },
  })

  // The Docker CLI accepts the command and creates the same service.
  await docker('node1', 'service', 'rm', 'shop')
  await swarm.exec('node1', 'sh', '-c', command.replace('docker service create', '$& --detach --quiet'))
  const same = await docker.inspect('service', 'shop')
  expect(withoutCliDefaults(same.Spec)).toEqual(withoutCliDefaults(created.Spec))
})

test('an invalid name, image or port is flagged at its field, and nothing is created', async ({
  cluster,
  docker,
}) => {
  await docker.run('taken', web)
  const screen = await cluster.open('services/new')
  const form = new CreateService(screen.page)
  await form.image.fill(web)
  await form.name.fill('shop/api')
  await form.form.getByRole('button', { name: /^Create / }).click()
  await expect(form.name).toHaveAttribute('aria-invalid', 'true')
  await form.name.fill('shop')
  await form.image.fill('a b')
  await form.submit('Create shop').click()
  await expect(form.image).toHaveAttribute('aria-invalid', 'true')
  await expect(form.image).toBeFocused()
  await form.image.fill(web)
  const port = await form.add('Ports', 'port')
  await form.fill(port, { Published: '70000', 'Container port': '80' })
  await form.submit('Create shop').click()
  await expect(port.getByRole('textbox', { name: 'Published' })).toHaveAccessibleDescription(/65535/)
  await port.getByRole('button', { name: 'Remove port 1' }).click()
  await form.name.fill('taken')
  await form.submit('Create taken').click()
  await expect(form.name).toHaveAccessibleDescription(/taken/)
  expect((await docker.list('service', 'ls')).map((each) => each.Name)).toEqual(['taken'])
})

test(
  'creates a global service, and removes it again with Undo',
  { tag: '@core' },
  async ({ cluster, docker }) => {
    const screen = await cluster.open('services')
    await screen.button('New service').first().click()
    const form = new CreateService(screen.page)
    await form.name.fill('everywhere')
    await form.image.fill(web)
    await form.form.getByText('Global', { exact: true }).click()
    await expect(form.consequences).toContainText('3 tasks')
    await form.submit('Create everywhere').click()
    await screen.operations.expectDone('Creating everywhere')
    expect((await docker.inspect('service', 'everywhere')).Spec.Mode).toEqual({ Global: {} })
    await screen.operations.expand()
    await screen.operations.undo('Creating everywhere').click()
    await screen.dialog.getByRole('textbox').fill('everywhere')
    await screen.dialog.getByRole('button', { name: 'Remove everywhere' }).click()
    await expect.poll(() => docker.list('service', 'ls')).toEqual([])
  },
)

/** Removes the irrelevant defaults that the Docker CLI adds. */
function withoutCliDefaults(spec: object): unknown {
  return JSON.parse(
    JSON.stringify(spec, (key, value: unknown) =>
      ['Isolation', 'Runtime', 'DNSConfig', 'Init'].includes(key) ? undefined : value,
    ),
  )
}
