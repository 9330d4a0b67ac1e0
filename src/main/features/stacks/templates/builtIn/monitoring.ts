// Prometheus and Grafana, with an exporter on every node.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const monitoring = defineTemplate({
  id: 'monitoring',
  name: 'Prometheus and Grafana',
  version: pinnedVersion('prom/prometheus'),
  sentence: 'Metrics and dashboards',
  category: 'Monitoring',
  memory: '1 GiB',
  storage: '10 GiB',
  site: { service: 'grafana', port: 3000 },
  asks: [
    { name: 'grafana_password', label: 'Admin password', of: 'password' },
    { name: 'KEEP', label: 'Metrics retention', description: 'For example, 15d.', value: '15d' },
  ],
  checkedAgainst: [
    { repository: 'prometheus/prometheus', version: 'v3.13.2' },
    { repository: 'prometheus/node_exporter', version: 'v1.12.1' },
    { repository: 'grafana/grafana', version: '7a86cb53b2' },
    { repository: 'grafana/grafana', version: '07754534fb' },
  ],
  firstVisit: {
    access: 'login',
    note: 'Log in as admin with the password that was set when the stack was created. Prometheus is set up as the data source; import a Node Exporter dashboard to see the nodes.',
  },
  compose: `services:
  node-exporter:
    image: ${pinnedImage('prom/node-exporter')}
    command:
      - --path.rootfs=/host
      - --collector.filesystem.mount-points-exclude=^/(dev|proc|sys|var/lib/docker/.+)($$|/)
    volumes:
      - /:/host:ro
    deploy:
      mode: global
      resources:
        limits:
          memory: 64M

  prometheus:
    image: ${pinnedImage('prom/prometheus')}
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=$KEEP
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
    volumes:
      - prometheus:/prometheus
    healthcheck:
      test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:9090/-/healthy']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 10m

  grafana:
    image: ${pinnedImage('grafana/grafana')}
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana_password
      GF_SERVER_ROOT_URL: $SITE_URL
    secrets: [grafana_password]
    configs:
      - source: datasource
        target: /etc/grafana/provisioning/datasources/prometheus.yml
    volumes:
      - grafana:/var/lib/grafana
    healthcheck:
      test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:3000/api/health']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 10m

volumes:
  prometheus: {}
  grafana: {}

configs:
  prometheus:
    file: ./prometheus.yml
  datasource:
    file: ./datasource.yml

secrets:
  grafana_password:
    file: ./grafana_password.txt
`,
  files: {
    'prometheus.yml': `global:
  scrape_interval: 15s
scrape_configs:
  - job_name: prometheus
    static_configs:
      - targets: ['localhost:9090']
  - job_name: nodes
    # One answer a task: every node runs one.
    dns_sd_configs:
      - names: ['tasks.node-exporter']
        type: A
        port: 9100
`,
    'datasource.yml': `apiVersion: 1
datasources:
  - name: Prometheus
    type: prometheus
    access: proxy
    url: http://prometheus:9090
    isDefault: true
`,
  },
})
