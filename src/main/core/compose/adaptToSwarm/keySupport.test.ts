// Checks that every key of the Compose specification and of file format version 2 is handled. No key may be
// removed silently.
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { adaptStack } from './adaptStack.ts'
import {
  networkKeySupport,
  serviceNetworkKeySupport,
  serviceKeySupport,
  topLevelKeySupport,
} from './keySupport.ts'

/** From compose-spec.json (definitions.service) and the schemas for versions 1 and 2.0–2.4. */
const specServiceKeys =
  'annotations attach blkio_config build cap_add cap_drop cgroup cgroup_parent command configs container_name cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset credential_spec depends_on deploy develop device_cgroup_rules devices dns dns_opt dns_search domainname entrypoint env_file environment expose extends external_links extra_hosts gpus group_add healthcheck hostname image init ipc isolation label_file labels links log_driver log_opt logging mac_address mem_limit mem_reservation mem_swappiness memswap_limit models network_mode networks oom_kill_disable oom_score_adj pid pids_limit platform ports post_start pre_start pre_stop privileged profiles provider pull_policy pull_refresh_after read_only restart runtime scale secrets security_opt shm_size stdin_open stop_grace_period stop_signal storage_opt sysctls tmpfs tty ulimits umask use_api_socket user userns_mode uts volume_driver volumes volumes_from working_dir'.split(
    ' ',
  )
const specNetworkKeys =
  'attachable driver driver_opts enable_ipv4 enable_ipv6 external internal ipam labels name'.split(' ')
const specServiceNetworkKeys =
  'aliases driver_opts gw_priority interface_name ipv4_address ipv6_address link_local_ips mac_address priority use_service_name_alias'.split(
    ' ',
  )
const specTopLevelKeys = 'version name include services networks volumes secrets configs models jobs'.split(
  ' ',
)

const exampleValue = (key: string): string =>
  ({
    build: '.',
    privileged: 'true',
    pre_start: '[{command: x}]',
    depends_on: '[b]',
    links: '["b:other"]',
    external_links: '[c]',
    volumes_from: '[b]',
    extends: 'b',
    profiles: '[p]',
    ports: '["127.0.0.1:1:1"]',
    volumes: '["./x:/x"]',
    env_file: '[{path: .env}]',
    environment: '{A: true}',
    labels: '{A: true}',
    label_file: 'l',
    networks: '{default: {priority: 1}}',
    network_mode: 'host',
    deploy: '{resources: {limits: {cpus: 1}}}',
    restart: 'always',
    log_opt: '{a: b}',
    platform: 'linux/amd64',
    use_api_socket: 'true',
    shm_size: '64m',
    cpu_quota: '1000',
    image: 'x',
  })[key] ?? '5'

describe('every service key', () => {
  it('is listed in the support table', () => {
    expect(specServiceKeys.filter((key) => !Object.hasOwn(serviceKeySupport, key))).toEqual([])
    expect(
      Object.keys(serviceKeySupport).filter(
        (key) => !specServiceKeys.includes(key) && key !== 'cgroupns_mode',
      ),
    ).toEqual([])
    expect(specNetworkKeys.filter((key) => !Object.hasOwn(networkKeySupport, key))).toEqual([])
    expect(specServiceNetworkKeys.filter((key) => !Object.hasOwn(serviceNetworkKeySupport, key))).toEqual([])
    expect(specTopLevelKeys.filter((key) => !Object.hasOwn(topLevelKeySupport, key))).toEqual([])
  })

  it.each(specServiceKeys.filter((key) => key !== 'extends'))('%s is either kept or reported', (key) => {
    const text = `version: "3.8"\nservices:\n  a:\n    ${key === 'image' ? '' : 'image: x\n    '}${key}: ${exampleValue(key)}\n  b:\n    image: y\n`
    const files = [
      { path: 'c.yml', text, encoding: 'utf8' as const },
      { path: '.env', text: '', encoding: 'utf8' as const },
    ]
    const adapted = adaptStack({ files, compose: ['c.yml'], env: {}, profiles: ['p'] }, { stack: 's' })
    const data = parse(adapted.source.files[0]?.text ?? '')
    const isUnchanged = JSON.stringify(data.services.a[key]) === JSON.stringify(parse(exampleValue(key)))
    const reported = adapted.adaptations.filter(
      (each) => each.service === 'a' && !each.id.endsWith('.restart_policy'),
    )
    if (serviceKeySupport[key] === 'kept')
      expect({ keeps: isUnchanged, told: reported }).toEqual({ keeps: true, told: [] })
    else {
      expect(isUnchanged).toBe(false)
      expect(
        reported.filter((each) => each.key === key || each.id.startsWith(`services.a.${key}.`)),
      ).not.toEqual([])
    }
  })
})
