// Tests how individual Compose keys are converted for Swarm.
import { describe, expect, it } from 'vitest'
import {
  adapt,
  withSupportFiles,
  corpus,
  dataOf,
  idsOf,
  textOf,
  titles,
} from '#testing/compose/swarmAdaptationFixture.ts'

describe('inline config content', () => {
  const adaptContent = (content: string, env = {}) => {
    const text = `services: { web: { image: nginx, configs: [c] } }
configs:
  c:
    content: |
      ${content}
`
    const adapted = adapt({ ...withSupportFiles(text), env })
    const { hint } = adapted.adaptations.find(({ key }) => key === 'content') ?? {}
    return { text: textOf(adapted, 'configs/c'), hint }
  }

  it('becomes a file, with variables interpolated as in Compose', () => {
    expect(adaptContent('$$host ${DOMAIN} ${PORT:-80} ${TLS:+on} $TOKEN $5', { DOMAIN: 'a.lab' })).toEqual({
      text: '$host a.lab 80  s3cret $5\n',
      hint: 'The file contains the current values of DOMAIN, PORT, TLS, TOKEN. If the values change, update the file.',
    })
  })

  it('leaves unset variables unchanged and reports them', () => {
    const { text, hint } = adaptContent('$$a $uri ${B:?no} ${C:-${D}}')
    expect(text).toBe('$a $uri ${B:?no} ${C:-${D}}\n')
    expect(hint).toMatch(
      /^These variables were not substituted: \$uri, \$\{B:\?no\}, \$\{C:-\$\{D\}\}\. Either they are not set/,
    )
  })

  it('does not substitute a saved value that is hidden', () => {
    const { text, hint } = adaptContent('${DB_PASSWORD:-none}', { DB_PASSWORD: '${DB_PASSWORD}' })
    expect(text).toBe('${DB_PASSWORD:-none}\n')
    expect(hint).toContain('their saved values are hidden')
  })
})

describe('resources', () => {
  it('move to deploy.resources', () => {
    const { solver, batch } = dataOf(adapt(corpus('limits'))).services
    expect(solver.deploy).toEqual({
      restart_policy: { condition: 'on-failure', max_attempts: 5 },
      replicas: 3,
      resources: { limits: { cpus: '1.5', memory: '1g', pids: 200 }, reservations: { memory: '256m' } },
    })
    expect(solver.volumes).toEqual([{ type: 'tmpfs', target: '/dev/shm', tmpfs: { size: 536870912 } }])
    expect(batch.deploy).toEqual({
      restart_policy: { condition: 'none' },
      resources: { limits: { cpus: '0.5' } },
    })
  })

  it('reports unsupported keys with a hint', () => {
    const adapted = adapt(corpus('privileged'))
    expect(
      idsOf(adapted)
        .filter((id) => /^services\.dind\.\w+$/.test(id))
        .sort(),
    ).toEqual(
      [
        'before',
        'cgroup',
        'cgroup_parent',
        'device_cgroup_rules',
        'domainname',
        'ipc',
        'mac_address',
        'pid',
        'security_opt',
        'userns_mode',
        'uts',
      ].map((key) => `services.dind.${key}`),
    )
    for (const each of adapted.adaptations.filter(({ effect }) => effect === 'refused'))
      expect(each.hint, each.id).not.toBe('')
    expect(dataOf(adapted).services.dind).toEqual({
      image: 'docker:dind',
      cap_add: ['SYS_ADMIN'],
      deploy: { restart_policy: { condition: 'on-failure' } },
    })
    expect(dataOf(adapted).services.gpu.deploy.resources).toEqual({
      limits: { cpus: '0.5', memory: '512M' },
      reservations: {},
    })
  })
})

describe('networking', () => {
  const adapted = adapt(corpus('networks'))
  const { services, networks } = dataOf(adapted)

  it('keeps container and link names as network aliases', () => {
    expect(services.db.networks).toEqual({ default: { aliases: ['my-postgres', 'database'] } })
    expect(services.api).not.toHaveProperty('links')
  })

  it('converts network_mode host and none to external networks without ports', () => {
    expect(services.edge).toEqual({ image: 'nginx', networks: ['node_host'] })
    expect(networks.node_host).toEqual({ external: true, name: 'host' })
    expect(networks.node_none).toEqual({ external: true, name: 'none' })
    const overlay = adapt(corpus('networks'), { 'services.edge.network_mode': { way: 'overlay' } })
    expect(dataOf(overlay).services.edge).toEqual({ image: 'nginx', ports: ['80:80'] })
  })

  it('does not publish ports that were bound to loopback', () => {
    const keep = { way: 'everywhere' }
    const published = adapt(corpus('networks'), {
      'services.db.ports.0.0.0.0:5433:5433': keep,
      'services.db.ports.6000-6001:6000-6001': keep,
    })
    expect(dataOf(published).services.db.ports).toEqual(['5433:5433', '6000-6001:6000-6001'])
    expect(services.api.ports).toEqual([
      { target: 81, published: 9000 },
      { target: 82, published: 8082, mode: 'host' },
    ])
    const open = adapt(corpus('networks'), { 'services.db.ports.127.0.0.1:5432:5432': { way: 'everywhere' } })
    expect(dataOf(open).services.db.ports[0]).toBe('5432:5432')
    expect(titles(open)).toContain('db: Port 5432 is published on every node instead of on 127.0.0.1')
  })

  it('converts networks to overlay and keeps only their subnets', () => {
    expect(networks.inner).toEqual({
      driver: 'overlay',
      ipam: { driver: 'default', config: [{ subnet: '172.28.0.0/16' }] },
    })
    expect(networks.lan).toEqual({ driver: 'overlay' })
    expect(services.vpn.networks).toEqual({ inner: { aliases: ['tunnel'] } })
  })
})

describe('files, secrets and configs', () => {
  it('are converted to stack file syntax', () => {
    const adapted = adapt(corpus('modern'))
    const { services, configs, secrets } = dataOf(adapted)
    expect(configs.settings).toEqual({ file: './configs/settings' })
    expect(textOf(adapted, 'configs/settings')).toBe('[main]\nprice = 5$\n')
    expect(secrets.token).toEqual({ file: './secrets/token' })
    expect(textOf(adapted, 'secrets/token')).toBe('s3cret')
    expect(services.app.env_file).toEqual(['./base.env'])
    expect(services.app.labels).toEqual({ team: 'ops', version: '1.0' })
    expect(services.app.deploy.placement.constraints).toEqual([
      'node.platform.os == linux',
      'node.platform.arch == aarch64',
    ])
    const external = adapt(corpus('modern'), { 'secrets.token.environment': { way: 'external' } })
    expect(dataOf(external).secrets.token).toEqual({ external: true })
  })

  it('converts relative bind mounts to configs, volumes, shares or node paths', () => {
    const adapted = adapt(corpus('mounts'))
    const { proxy, sidecar } = dataOf(adapted).services
    expect(proxy.configs).toEqual([
      { source: 'nginx_nginx_conf', target: '/etc/nginx/nginx.conf' },
      { source: 'nginx_conf_d_a_conf', target: '/etc/nginx/conf.d/a.conf' },
      { source: 'nginx_conf_d_b_conf', target: '/etc/nginx/conf.d/b.conf' },
      { source: 'html_index_html', target: '/usr/share/nginx/html/index.html' },
    ])
    expect(proxy.volumes).toEqual(['/etc/localtime:/etc/localtime:ro', 'logs:/var/log/nginx', 'data:/data'])
    expect(sidecar.configs).toEqual(proxy.configs)
    expect(sidecar.volumes).toEqual(expect.arrayContaining(['logs:/var/log/nginx:ro']))

    const shared = dataOf(
      adapt(corpus('mounts'), {
        'services.proxy.volumes./usr/share/nginx/html': { way: 'nfs', text: 'nas.lab:/web' },
      }),
    )
    expect(shared.volumes.html).toEqual({
      driver: 'local',
      driver_opts: { type: 'nfs', o: 'addr=nas.lab,nfsvers=4,rw,hard', device: ':/web' },
    })
    const bound = dataOf(
      adapt(corpus('mounts'), {
        'services.proxy.volumes./etc/nginx/nginx.conf': { way: 'bind', text: '/opt/nginx.conf' },
      }),
    )
    expect(bound.services.proxy.volumes[0]).toBe('/opt/nginx.conf:/etc/nginx/nginx.conf:ro')
  })

  it('makes a named volume local or puts it on the given share', () => {
    const cifs = adapt(corpus('namedVolumes'), { 'volumes.db.driver': { way: 'cifs', text: '//nas/db' } })
    expect(dataOf(cifs).volumes).toEqual({
      photos: { driver: 'local' },
      db: {
        driver: 'local',
        driver_opts: { type: 'cifs', o: 'addr=nas,username=guest,rw', device: '//nas/db' },
      },
    })
    const withUser = adapt(corpus('namedVolumes'), {
      'volumes.db.driver': { way: 'cifs', text: '//ann@nas/db' },
    })
    expect(dataOf(withUser).volumes.db.driver_opts).toEqual({
      type: 'cifs',
      o: 'addr=nas,username=ann,password=${SHARE_PASSWORD},rw',
      device: '//nas/db',
    })
    const withoutAddress = adapt(corpus('namedVolumes'), { 'volumes.db.driver': { way: 'nfs' } })
    expect(withoutAddress.problems).toMatchObject([{ code: 'adapt.shareMissing', severity: 'error' }])
    expect(withoutAddress.adaptations.find(({ id }) => id === 'volumes.photos.driver')?.text).toBeNull()
  })
})

describe('Docker socket and proxy labels', () => {
  it('places services that mount the Docker socket on managers, and moves proxy labels to deploy.labels', () => {
    const { traefik, wiki, other } = dataOf(adapt(corpus('proxy'))).services
    expect(traefik.deploy.placement.constraints).toEqual(['node.role == manager'])
    expect(wiki.labels).toEqual(['com.example.team=ops'])
    expect(wiki.deploy.labels).toEqual([
      'traefik.enable=true',
      'traefik.http.routers.wiki.rule=Host(`wiki.localhost`)',
    ])
    expect(other).toEqual({ image: 'team/wiki', deploy: { labels: { 'traefik.enable': 'true' } } })
  })
})

it('keeps variable defaults in ports and still detects the host address', () => {
  const ports = '["8080:${PORT:-80}", "127.0.0.1:${DB_PORT:-5432}:5432", "[::1]:1:2", "${AT:-0.0.0.0}:3:4"]'
  const adapted = adapt(`services: { web: { image: a, ports: ${ports} } }`)
  expect(dataOf(adapted).services.web.ports).toEqual(['8080:${PORT:-80}', '3:4'])
})
