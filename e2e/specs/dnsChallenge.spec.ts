// A real Traefik gets a certificate from a test authority through the DNS challenge, while port 80 is closed.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { readRoot, startAuthorities, visitDomain } from '#testing/apps/certificateAuthorities.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { trustHosts } from '../fixtures/connect.ts'
import { expect, test } from '../fixtures/machines.ts'
import { ActionDialog } from '../pages/actionDialog.ts'
import { Cluster } from '../pages/cluster.ts'

const longTimeout = { timeout: 180_000 }
const challenge = '--certificatesResolvers.letsencrypt.acme.dnsChallenge'

/** The program for lego's `exec` provider. */
const toProvider = (dnsServer: string) => `#!/bin/sh
[ "$(cat "$EXEC_TOKEN_FILE")" = right-token ] || exit 1
[ "$1" = cleanup ] || busybox wget -qO- --post-data "{\\"host\\":\\"$2\\",\\"value\\":\\"$3\\"}" http://${dnsServer}:8055/set-txt
`
/** An API for lego's `httpreq` provider, whose error repeats the token. */
const rejectingApi = `#!/bin/sh
printf 'Status: 401 Unauthorized\\r\\n\\r\\nUnknown token leaked-token'
`

test.use({ hosts: { hosts: 2, managers: 1 }, hostEnv: { SWARMDECK_SITE_CHECKS: 'on' } })

test('a private server gets a certificate by DNS', { tag: '@lab' }, async ({ machines, swarmdeck }) => {
  test.skip(!hasTraefik, 'needs Traefik')
  test.setTimeout(900_000)
  const [node1, node2] = [machines.address('node1'), machines.address('node2')]
  const send = (input: string | Uint8Array, ...args: string[]) =>
    execFileSync(join(import.meta.dirname, '../lab/lab.sh'), args, {
      env: { ...process.env, LAB: machines.folder },
      encoding: 'utf8',
      input,
    })
  const sh = (script: string, input = '', node = 'node1') => send(input, 'exec', node, 'sh', '-ec', script)
  const authorities = await startAuthorities(send, node2, `${node1} shop.test`, true)
  await makeTraefikImage(authorities, send)
  const root = await readRoot(authorities)
  const createSite = (name: string) =>
    sh(`docker service create -d --name ${name} --network traefik --endpoint-mode dnsrr --constraint node.hostname==node1 \
      -l traefik.enable=true -l 'traefik.http.routers.${name}.rule=Host(\`${name}.test\`)' \
      -l traefik.http.services.${name}.loadbalancer.server.port=80 registry.lab:5000/web:1.0`)
  const expectVerified = (domain: string) =>
    expect
      .poll(() => visitDomain(node1, domain, '/', root).catch(String), longTimeout)
      .toMatchObject({ status: 200, issuer: expect.stringContaining('Pebble') })
  const port80 = `PREROUTING -t raw -d ${node1} -p tcp --dport 80 -j DROP`
  sh(`iptables -A ${port80}`)
  expect(() => sh(`timeout 2 busybox nc ${node1} 80 || [ $? = 124 ]`, '', 'node2')).not.toThrow()
  sh(
    'mkdir -p /api/cgi-bin; cd /api; cat >cgi-bin/present; chmod +x cgi-bin/*; busybox httpd -p 8090 >/dev/null 2>&1',
    rejectingApi,
    'node2',
  )

  trustHosts(swarmdeck, machines, 'node1', 'node2')
  // Behind a bastion, site checks resolve the domains on the manager.
  sh('cat >>/etc/hosts', `${node1} shop.test blog.test\n`)
  const { host, port, user, auth, hostKey } = machines.ssh('node2')
  const endpoint = { ...machines.ssh('node1'), jump: [{ host, port, user, auth, hostKey }] }
  const id = await swarmdeck.save({ name: 'lab', endpoint })
  const screen = await new Cluster(swarmdeck, id).open('sites')
  const { main, page } = screen
  const dialog = new ActionDialog(page)
  const choose = async (option: RegExp) => {
    await dialog.root.getByRole('combobox', { name: 'Domain validation' }).click()
    await page.getByRole('option', { name: option }).click()
  }
  const enterProvider = async (provider: string, variables: Readonly<Record<string, string>>) => {
    await dialog.root.getByRole('combobox', { name: 'DNS provider' }).fill(provider)
    const names = dialog.root.getByRole('combobox', { name: 'Variable names' })
    for (const key of ['Backspace', 'Backspace', 'Backspace']) await names.press(key)
    for (const [name, value] of Object.entries(variables)) {
      await names.fill(name)
      await names.press('Enter')
      await dialog.root.getByLabel(name, { exact: true }).fill(value)
    }
  }
  const confirm = async (button: string) => {
    await dialog.confirm(button)
    const item = screen.operations.item('Setting up Traefik on node1')
    const running = item.and(page.locator('[data-state=running]'))
    await expect(running).toBeVisible()
    await expect(running).toBeHidden(longTimeout)
    await expect(item.and(page.locator(':not([data-state=converged])'))).toHaveCount(0)
  }
  const listSecrets = () => sh('docker secret ls --format {{.Name}}').trim().split('\n').filter(Boolean)

  await test.step('a rejected token gets its cause, without the token', async () => {
    await screen.button('Set up Traefik…').click()
    await dialog.field('Email for Let’s Encrypt').fill('ops@lab.test')
    await choose(/^DNS/)
    await enterProvider('httpreq', {
      HTTPREQ_ENDPOINT: `http://${node2}:8090/cgi-bin`,
      HTTPREQ_PASSWORD: 'leaked-token',
    })
    await expect(dialog.root).toContainText('Every domain must be in your httpreq account')
    await confirm('Set up Traefik')
    // The lab has no public name servers, and the image has no program for `exec`.
    const args = sh('docker service inspect -f "{{json .Spec.TaskTemplate.ContainerSpec.Args}}" traefik')
    const added = [`${challenge}.resolvers=${node2}:8053`, `${challenge}.propagation.disableChecks=true`]
    sh('docker config create provider -', toProvider(node2))
    sh(`docker service update -q --no-resolve-image --config-add source=provider,target=/provider,mode=0555 \
      --args '${[...JSON.parse(args), ...added].join(' ')}' traefik`)
    createSite('shop')
    await expect(main).toContainText('The DNS provider httpreq rejected the token', longTimeout)
    expect(sh('docker service logs traefik 2>&1')).toContain('leaked-token')
    await expect(main).not.toContainText(/leaked-token|port 80|private address/i)
  })

  await test.step('another provider has a wrong token too', async () => {
    await screen.button('Settings…').click()
    await enterProvider('exec', { EXEC_PATH: '/provider', EXEC_TOKEN: 'wrong-token' })
    await confirm('Change settings')
    await expect(main).toContainText('exec did not create the record. Check the token', longTimeout)
    await expect(visitDomain(node1, 'shop.test', '/', root)).rejects.toThrow(/self-signed/)
  })

  await test.step('the right token gets the certificate', async () => {
    await screen.button('Settings…').click()
    await dialog.root.getByLabel('EXEC_TOKEN', { exact: true }).fill('right-token')
    await confirm('Change settings')
    await expectVerified('shop.test')
    await expect(main).toContainText('Pebble', longTimeout)
    await expect(main).not.toContainText('Check the token')
    expect(listSecrets()).toEqual(['traefik_EXEC_PATH', 'traefik_EXEC_TOKEN_v2'])
  })

  await test.step('the HTTP challenge works again after switching back', async () => {
    sh(`iptables -D ${port80}`)
    await screen.button('Settings…').click()
    await choose(/^HTTP/)
    await confirm('Change settings')
    expect(listSecrets()).toEqual([])
    createSite('blog')
    await expectVerified('blog.test')
  })
})
