// The demo's main services. A smaller demo takes the first ones, so add new services at the end.
import { STOPPED_LABEL } from '#shared/model/swarm/service.ts'
import { CHECK_LABEL } from '#shared/network/siteCheckUrls.ts'
import { MIB, SECOND_NS } from '#shared/util/unitSizes.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { DEMO_SHARE } from '../tour.ts'
import { toRouteLabels, type ServicePlan } from './servicePlan.ts'

export const plans: readonly ServicePlan[] = [
  {
    stack: 'shop',
    name: 'web',
    image: 'registry.example.com/shop/web:4.12.0',
    replicas: 6,
    networks: ['frontend', 'backend'],
    joins: ['edge_public'],
    ports: [{ Protocol: 'tcp', TargetPort: 8080, PublishedPort: 8080, PublishMode: 'ingress' }],
    healthcheck: 'wget -qO- http://localhost:8080/healthz || exit 1',
    env: ['NODE_ENV=production', 'API_URL=http://api:3000'],
    reserve: { NanoCPUs: 0.25e9, MemoryBytes: 128 * MIB },
    update: { Parallelism: 2, Delay: 2 * SECOND_NS, FailureAction: 'rollback', Order: 'start-first' },
  },
  {
    stack: 'shop',
    name: 'api',
    image: 'registry.example.com/shop/api:2.31.4',
    replicas: 4,
    networks: ['frontend', 'backend'],
    healthcheck: 'curl -fs http://localhost:3000/healthz',
    env: ['LOG_LEVEL=info', 'DATABASE_HOST=auth_db'],
    reserve: { NanoCPUs: 0.5e9, MemoryBytes: 256 * MIB },
    update: { Parallelism: 1, Delay: 1 * SECOND_NS, FailureAction: 'pause', Order: 'stop-first' },
  },
  {
    stack: 'shop',
    name: 'search',
    image: 'registry.example.com/shop/search:1.9.2',
    replicas: 3,
    networks: ['backend'],
    constraints: ['node.labels.disk==ssd'],
    maxPerNode: 1,
    mounts: [{ Type: 'volume', Source: 'shop_search-index', Target: '/var/lib/search' }],
    reserve: { NanoCPUs: 1e9, MemoryBytes: 1024 * MIB },
  },
  {
    stack: 'edge',
    name: 'traefik',
    image: 'traefik:v3.2.1',
    replicas: 'global',
    networks: ['public'],
    ports: [
      { Protocol: 'tcp', TargetPort: 80, PublishedPort: 80, PublishMode: 'host' },
      { Protocol: 'tcp', TargetPort: 443, PublishedPort: 443, PublishMode: 'host' },
    ],
    args: ['--providers.swarm=true', '--entrypoints.web.address=:80', '--entrypoints.websecure.address=:443'],
    update: { Parallelism: 1, Delay: 5 * SECOND_NS, FailureAction: 'pause', Order: 'stop-first' },
  },
  {
    stack: 'auth',
    name: 'db',
    image: 'postgres:16.4-alpine',
    replicas: 1,
    networks: ['data'],
    constraints: ['node.labels.disk==ssd'],
    mounts: [{ Type: 'volume', Source: 'auth_db-data', Target: '/var/lib/postgresql/data' }],
    env: ['POSTGRES_DB=auth', 'POSTGRES_PASSWORD_FILE=/run/secrets/auth_db-password'],
    secrets: ['auth_db-password'],
    healthcheck: 'pg_isready -U postgres',
    reserve: { NanoCPUs: 1e9, MemoryBytes: 1024 * MIB },
  },
  {
    stack: 'jobs',
    name: 'nightly-backup',
    image: 'registry.example.com/ops/backup:0.8.3',
    replicas: { total: 3, concurrent: 1 },
    args: ['--target', 's3://backups.example.com/nightly'],
  },
  {
    stack: 'shop',
    name: 'checkout',
    image: 'registry.example.com/shop/checkout:3.2.0',
    replicas: 3,
    networks: ['backend'],
    env: ['LOG_LEVEL=info'],
    secrets: ['shop_payment-key'],
    limit: { MemoryBytes: 256 * MIB },
    update: { Parallelism: 1, FailureAction: 'rollback', Order: 'stop-first' },
  },
  {
    stack: 'monitoring',
    name: 'prometheus',
    image: 'prom/prometheus:v2.55.1',
    replicas: 1,
    networks: ['metrics'],
    constraints: ['node.role==manager'],
    mounts: [{ Type: 'volume', Source: 'monitoring_prometheus', Target: '/prometheus' }],
    configs: ['monitoring_prometheus-yml'],
    ports: [{ Protocol: 'tcp', TargetPort: 9090, PublishedPort: 9090, PublishMode: 'ingress' }],
  },
  {
    stack: 'auth',
    name: 'keycloak',
    image: 'quay.io/keycloak/keycloak:26.0',
    replicas: 2,
    networks: ['data', 'front'],
    ports: [{ Protocol: 'tcp', TargetPort: 8443, PublishedPort: 8443, PublishMode: 'ingress' }],
    healthcheck: 'curl -fks https://localhost:9000/health/ready',
    reserve: { NanoCPUs: 0.5e9, MemoryBytes: 768 * MIB },
  },
  {
    stack: 'monitoring',
    name: 'node-exporter',
    image: 'prom/node-exporter:v1.8.2',
    replicas: 'global',
    networks: ['metrics'],
    ports: [{ Protocol: 'tcp', TargetPort: 9100, PublishedPort: 9100, PublishMode: 'host' }],
    mounts: [{ Type: 'bind', Source: '/proc', Target: '/host/proc', ReadOnly: true }],
  },
  {
    stack: 'monitoring',
    name: 'grafana',
    image: 'grafana/grafana:11.3.0',
    labels: { [CHECK_LABEL]: 'https://grafana.example.test' },
    replicas: 1,
    networks: ['metrics'],
    ports: [{ Protocol: 'tcp', TargetPort: 3000, PublishedPort: 3000, PublishMode: 'ingress' }],
  },
  {
    stack: 'shop',
    name: 'cache',
    image: 'redis:7.4-alpine',
    replicas: 2,
    networks: ['backend'],
    limit: { MemoryBytes: 512 * MIB },
  },
  {
    stack: 'files',
    name: 'nextcloud',
    image: 'nextcloud:33.0.8-apache',
    replicas: 3,
    joins: ['edge_public'],
    labels: toRouteLabels('files', 'files.example.test', 80),
  },
  {
    stack: 'git',
    name: 'gitea',
    image: 'gitea/gitea:1.25.4',
    replicas: 2,
    joins: ['edge_public'],
    labels: toRouteLabels('git', 'git.example.test', 3000),
  },
  {
    stack: 'news',
    name: 'ghost',
    image: 'ghost:6.59.0-alpine',
    replicas: 0,
    joins: ['edge_public'],
    labels: { ...toRouteLabels('news', 'news.example.test', 2368), [STOPPED_LABEL]: '1' },
  },
]

const mountShopVolume = (name: string, Target: string, options: object = {}) => ({
  Type: 'volume',
  Source: `shop_${name}`,
  Target,
  VolumeOptions: { Labels: { [STACK_LABEL]: 'shop' }, ...options },
})

const tourChanges: Readonly<Record<string, Partial<ServicePlan>>> = {
  shop_web: {
    mounts: [
      mountShopVolume('uploads', '/app/uploads', {
        DriverConfig: { Name: 'local', Options: shareOptions(DEMO_SHARE) },
      }),
    ],
  },
  edge_traefik: { image: 'traefik:v3.2.3' },
  auth_db: { constraints: ['node.hostname==demo-node4'] },
  monitoring_prometheus: { constraints: ['node.hostname==demo-node3'] },
  shop_search: {
    replicas: 1,
    constraints: ['node.hostname==demo-node5'],
    mounts: [mountShopVolume('search-index', '/var/lib/search')],
  },
}

export const tourPlans = plans.map((plan) => ({ ...plan, ...tourChanges[`${plan.stack}_${plan.name}`] }))
