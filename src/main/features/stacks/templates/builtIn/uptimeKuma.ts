import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const uptimeKuma = defineTemplate({
  id: 'uptime-kuma',
  name: 'Uptime Kuma',
  version: pinnedVersion('louislam/uptime-kuma'),
  sentence: 'Uptime monitor',
  category: 'Monitoring',
  memory: '128 MiB',
  storage: '1 GiB',
  site: { service: 'uptime-kuma', port: 3001 },
  checkedAgainst: [{ repository: 'louislam/uptime-kuma', version: '2.5.3' }],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy, choose a database (SQLite needs no setup) and create the admin account.',
  },
  compose: `services:
  uptime-kuma:
    image: ${pinnedImage('louislam/uptime-kuma')}
    volumes:
      - data:/app/data
    healthcheck:
      # With the image's own timing, Swarm would kill a slow start or migration.
      start_period: 10m

volumes:
  data: {}
`,
})
