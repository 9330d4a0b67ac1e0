// Follows docs/guides/convert.md, from one server with a Compose project to a swarm of two.
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { composeBlog, WHOLE_BLOG } from '../../lab/composeBlog.ts'
import { Cluster, Screen } from '../../pages/cluster.ts'
import { countClicks } from '../../pages/countClicks.ts'
import { SetupPages } from '../../pages/setupPages.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const longTimeout = { timeout: 180_000 }

test.use({ hosts: { hosts: 2, system: 'server' } })

test(
  'a converted project keeps its data through a reboot',
  { tag: '@lab' },
  async ({ machines, swarmdeck, cli }) => {
    test.setTimeout(900_000)
    const blog = composeBlog(machines)
    await blog.start()
    const checksum = await blog.checksum()
    await blog.sh(`sed -i 's|^{|{ "live-restore": true,|' /etc/docker/daemon.json; systemctl reload docker`)
    trustHosts(swarmdeck, machines, 'node1', 'node2')
    const id = await swarmdeck.save({ name: 'myserver', endpoint: machines.ssh('node1', 'admin') })
    const { page } = await new Cluster(swarmdeck, id).open()
    const setup = new SetupPages(page)
    await page.getByRole('button', { name: 'Set up servers…' }).click(longTimeout)
    await setup.check(machines.address('node2'))
    await setup.setTestImage('registry.lab:5000/web:1.0')
    await setup.run()
    await setup.expectReady()
    expect(await cli('node1', 'info', '-f', '{{.Swarm.ControlAvailable}}')).toBe('true')
    const screen = await Screen.ofOverview(page)
    const stack = new StackScreen(screen)
    const clicks = await countClicks(page)

    await screen.main.getByRole('link', { name: '1 Compose project' }).click(longTimeout)
    await screen.button('Convert to a stack…').click()
    await screen.button('Review and deploy').click(longTimeout)
    await expect(screen.region('Before you deploy')).toContainText('will be taken down first', longTimeout)
    // The lab's kernel may lack IPVS.
    await expect
      .soft(screen.region('Before you deploy').getByRole('listitem').filter({ hasNotText: 'ip_vs' }))
      .toHaveText([/taken down/])
    await screen.button('Convert blog').click()
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
    expect(await clicks()).toBe(4)
    expect(await blog.read()).toEqual(WHOLE_BLOG)
    await screen.go('Stacks')
    await expect(screen.region('Managed by Compose')).toBeHidden()

    await machines.lab('kill', 'node1')
    await machines.lab('start', 'node1')
    await expect.poll(() => blog.read().catch(String), longTimeout).toEqual(WHOLE_BLOG)
    expect(await cli('node1', 'ps', '-aq', '-f', 'label=com.docker.compose.oneoff')).toBe('')
    expect(await blog.checksum()).toBe(checksum)
    expect(swarmdeck.log()).not.toContain('secret-of-the-blog')
  },
)

test.describe('on a worker that has pulled a newer image', () => {
  test.use({ hosts: { hosts: 2 } })

  test(
    'a failed conversion returns to Compose with all rows',
    { tag: '@lab' },
    async ({ machines, swarmdeck, cli }) => {
      test.setTimeout(900_000)
      const blog = composeBlog(machines)
      await blog.start({ isPulled: true })
      // The running container works, but a new one crashes while the lock exists.
      await blog.sh(
        `cd /opt/blog; sed -i 's|^    build: .*|&\\n    command: [sh, -c, "busybox mkdir /uploads/.lock \\&\\& httpd -f -h /www"]|' compose.yaml; docker compose up -d --no-deps web`,
      )
      await cli('node2', 'swarm', 'init', '--advertise-addr', machines.address('node2'))
      await cli(
        'node1',
        'swarm',
        'join',
        '--token',
        await cli('node2', 'swarm', 'join-token', '-q', 'worker'),
        machines.address('node2'),
      )
      trustHosts(swarmdeck, machines, 'node1')
      const id = await swarmdeck.save({ name: 'home', endpoint: machines.ssh('node2') })
      const screen = await new Cluster(swarmdeck, id).open('stacks')
      const stack = new StackScreen(screen)

      await screen.button('Convert to a stack…').click(longTimeout)
      await screen.button('Review and deploy').click(longTimeout)
      await screen.button('Convert blog').click(longTimeout)
      await expect(stack.outcome).toHaveAttribute('data-state', 'failed', longTimeout)
      await blog.sql('INSERT INTO posts VALUES (1001)')
      await blog.sh(`cd /opt/blog; sed -i /command:/d compose.yaml`)
      await screen.button('Return to Compose…').click()
      await screen.dialog.getByRole('button', { name: 'Return to Compose', exact: true }).click(longTimeout)
      await expect(screen.button('Return to Compose…')).toBeHidden(longTimeout)

      expect(await blog.read()).toEqual({ ...WHOLE_BLOG, rows: '1001' })
      expect(await cli('node2', 'service', 'ls', '-q')).toBe('')
      await screen.go('Stacks')
      await expect(screen.region('Managed by Compose')).toContainText('2 of 2 running on node1')
      await screen.go('Overview')
      await expect(screen.main).toContainText('1 Compose project')
      await expect(screen.main.getByRole('list', { name: 'Current problems' }).getByText(/blog/)).toHaveCount(
        0,
        { timeout: 60_000 },
      )
    },
  )
})
