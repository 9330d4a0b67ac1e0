// Site checks against a real Traefik, with a shortened interval.
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { proxyImage } from '#shared/network/proxyService.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { connectTestApp, dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, hostKeyOfNode, labInput, sshTo } from '#testing/lab/labMachines.ts'
import { labRepository } from '#testing/lab/labRepository.ts'

const waitFor = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 180_000, interval: 500 })
const onNode1 = (script: string) => labInput(script, 'exec', 'node1', 'sh', '-e')
const listSites = ({ app, connectionId, context }: LabApp) =>
  app.handlers.sites.list({ connectionId }, context)

/** Gives Traefik a certificate for blog.lab.test that was issued 80 days ago. */
const installCertificate = (daysLeft: number) =>
  onNode1(`mkdir -p /edge && cd /edge && : >index
printf '[ca]\\ndefault_ca=d\\n[d]\\ndatabase=index\\nserial=serial\\npolicy=p\\n[p]\\ncommonName=supplied\\n' >ca.cnf
openssl req -new -nodes -newkey rsa:2048 -subj /CN=blog.lab.test -keyout ${daysLeft}.key -out request 2>&1
openssl ca -batch -notext -config ca.cnf -selfsign -rand_serial -md sha256 -outdir . -keyfile ${daysLeft}.key -in request \\
  -startdate $(date -ud '80 days ago' +%y%m%d%H%M%SZ) -days ${daysLeft} -out ${daysLeft}.crt 2>&1
echo 'tls: { certificates: [{ certFile: /edge/${daysLeft}.crt, keyFile: /edge/${daysLeft}.key }] }' >tls.yml`)

const appFiles = (status: string) => ({
  'index.cgi': `#!/bin/sh\necho 'Status: ${status}'; echo; echo page\n`,
  Dockerfile: `FROM registry.lab:5000/web:1.0
COPY index.cgi /site/cgi-bin/
STOPSIGNAL SIGKILL
CMD busybox chmod +x /site/cgi-bin/index.cgi && exec httpd -f -p 80 -h /site
`,
})

describe.skipIf(!hasLab || !hasTraefik)('site checks, on the lab', { timeout: 600_000 }, () => {
  let lab: LabApp
  const { commit, deploy, deployAction, remove } = labRepository('shop', () => lab)
  const settings = { port: 80, healthCheck: '', replicas: 1 }
  const expectUp = (app: LabApp) =>
    waitFor(async () =>
      expect((await listSites(app)).map(({ state, code }) => `${state} ${code}`)).toEqual([
        'up 200',
        'up 200',
      ]),
    )
  const readAlerts = async () => {
    for await (const alerts of lab.app.handlers.alerts.watch({ connectionId: lab.connectionId }, lab.context))
      return alerts.filter(({ ruleName }) => ruleName.startsWith('Site')).sort((a, b) => a.id - b.id)
    return []
  }

  beforeAll(async () => {
    await makeTraefikImage(null)
    installCertificate(60)
    onNode1(`echo '${addressOfNode(1)} shop.lab.test blog.lab.test' >>/etc/hosts
docker network create -d overlay edge
create='docker service create -d --no-resolve-image --network edge --constraint node.hostname==node1 --stop-grace-period 1s'
$create --name blog -l traefik.enable=true -l 'traefik.http.routers.blog.rule=Host("blog.lab.test")' \\
  -l traefik.http.routers.blog.tls=true -l traefik.http.services.blog.loadbalancer.server.port=80 registry.lab:5000/web:1.0
$create --name traefik --entrypoint /traefik -p mode=host,published=443,target=443 --mount type=bind,src=/edge,dst=/edge \\
  --mount type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock ${proxyImage} --global.checkNewVersion=false \\
  --providers.swarm.network=edge --providers.swarm.exposedByDefault=false --providers.swarm.refreshSeconds=1 \\
  --providers.file.directory=/edge --entryPoints.websecure.address=:443`)
    const siteChecks = { resolve: async () => ({ address: addressOfNode(1) }), intervalMs: 12_000 }
    lab = await labApp([1, 2, 3], true, { siteChecks })
    commit('works', appFiles('200 OK'))
    await deploy({ ...settings, domain: 'shop.lab.test', autoDeploy: false })
    await expectUp(lab)
  }, 600_000)
  afterAll(async () => {
    await lab?.close()
    remove()
  })

  it('checks through SSH behind a bastion, where only the manager can resolve the domains', async () => {
    const remote = await connectTestApp(
      () => ({ ...sshTo(1), jump: [sshTo(2)] }),
      () => [1, 2].map((node) => ({ host: addressOfNode(node), port: 22, key: hostKeyOfNode(node) })),
      false,
      { siteChecks: { resolve: () => Promise.reject(new Error('no DNS')), intervalMs: 2000 } },
    )
    onTestFinished(async () => void (await remote.close()))
    await expectUp(remote)
  })

  it('counts a node’s SSH address as its own, although Docker reports another', async () => {
    const address = addressOfNode(1).replace(/\d+$/, '201')
    onNode1(`ip address add ${address}/32 dev lo
iptables -t nat -I PREROUTING -d ${address} -p tcp --dport 22 -j DNAT --to-destination ${addressOfNode(1)}
iptables -t nat -I PREROUTING -d ${address} -p tcp --dport 443 -j REDIRECT --to-ports 1`)
    const remote = await connectTestApp(
      () => ({ ...sshTo(1), host: address }),
      () => [{ host: address, port: 22, key: hostKeyOfNode(1) }],
      false,
      { siteChecks: { resolve: async () => ({ address }), intervalMs: 2000 } },
    )
    onTestFinished(async () => void (await remote.close()))
    await waitFor(async () => expect((await listSites(remote))[0]?.state).toBe('down'))
    expect((await listSites(remote))[0]?.hint).toContain('node1 refused the connection')
  })

  it('raises and resolves one alert each for a 500, an expiring certificate and a stopped proxy', async () => {
    // Wait until no alert is active, because a site that started slowly may have raised one.
    await waitFor(async () =>
      expect((await readAlerts()).filter(({ endedAt }) => endedAt === null)).toEqual([]),
    )
    const earlier = (await readAlerts()).length
    const expected: object[] = []
    const expectAlerts = (fields: object = {}) =>
      waitFor(async () =>
        expect((await readAlerts()).slice(earlier)).toMatchObject(
          expected.map((each) => ({ ...each, ...fields })),
        ),
      )

    installCertificate(5)
    expected.push({ text: 'The certificate for blog.lab.test expires soon' })
    await expectAlerts()

    commit('fails', appFiles('500 Internal Server Error'))
    const operation = await lab.runToEnd(await deployAction({ ...settings, automatic: true }), 300_000)
    expect(operation.state, formatOperation(operation)).toBe('failed')
    expect(operation.detail).toContain('500 afterward. Rolled back shop, and the site works again')
    expected.push({ text: 'The site shop.lab.test is down', because: expect.stringMatching(/^Service: /) })
    await expectAlerts()

    dockerOn(1, 'service', 'scale', '-d', 'traefik=0')
    expected.push({
      link: { name: 'traefik' },
      because: expect.stringMatching(/^Proxy: /),
    })
    await expectAlerts()

    installCertificate(60)
    dockerOn(1, 'service', 'scale', '-d', 'traefik=1')
    await expectAlerts({ endedAt: expect.any(String) })
  })

  it('rolls back a stack that a rule deploys, but leaves a manual change in place', async () => {
    const { app, connectionId, context } = lab
    const deployStack = async (status: string) => {
      // The script ends its headers with bare line feeds, which a strict HTTP parser rejects.
      const command = `mkdir -p /s/cgi-bin && cd /s && printf '#!/bin/sh\\necho Status: %s; echo' "$$STATUS" >cgi-bin/index.cgi`
      const web = {
        image: 'registry.lab:5000/web:1.0',
        command: ['sh', '-c', `busybox ${command} && busybox chmod +x cgi-bin/* && exec httpd -f`],
        environment: { STATUS: status },
        stop_signal: 'SIGKILL',
        ports: [{ target: 80, published: 8088, mode: 'host' }],
        deploy: {
          labels: { 'swarmdeck.check': `http://${addressOfNode(1)}:8088` },
          placement: { constraints: ['node.hostname==node1'] },
        },
      }
      const files = [
        { path: 'stack.yml', text: JSON.stringify({ services: { web } }), encoding: 'utf8' as const },
      ]
      const source = { files, compose: ['stack.yml'], env: {}, profiles: [] }
      const plan = await app.handlers.stacks.plan(
        { connectionId, stack: 'wiki', prune: false, resolveImage: 'always', source },
        context,
      )
      const action = { kind: 'stack.deploy', stack: 'wiki', plan: plan.id } as const
      const asRule = { ...context, caller: { ...context.caller, ruleId: 'rule' } }
      return lab.until(
        await app.handlers.actions.run({ connectionId, action }, asRule),
        ({ state }) => state !== 'running',
      )
    }
    expect(await deployStack('200 OK')).toMatchObject({ state: 'converged' })
    expect(await deployStack('500 Error')).toMatchObject({
      state: 'rolledBack',
      detail: expect.stringContaining('works again'),
    })

    const change = { field: 'env', name: 'STATUS', from: '200 OK', to: '500 Error' } as const
    const edited = await lab.runToEnd({ kind: 'service.edit', service: 'wiki_web', changes: [change] })
    expect(edited).toMatchObject({ state: 'failed', detail: expect.stringContaining('500 afterward. Check') })
  })
})
