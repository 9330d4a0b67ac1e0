import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const actualBudget = defineTemplate({
  id: 'actual',
  name: 'Actual Budget',
  version: pinnedVersion('actualbudget/actual-server'),
  sentence: 'Personal finance',
  category: 'Productivity',
  memory: '256 MiB',
  storage: '1 GiB',
  site: { service: 'actual', port: 5006, domain: 'needed' },
  checkedAgainst: [{ repository: 'actualbudget/actual', version: '@actual-app/sync-server 26.9.0' }],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy and set the server password. Actual Budget requires HTTPS.',
  },
  compose: `services:
  actual:
    image: ${pinnedImage('actualbudget/actual-server')}
    volumes:
      - data:/data
    healthcheck:
      test: ['CMD-SHELL', 'node src/scripts/health-check.js || node scripts/health-check.js']
      interval: 15s
      timeout: 10s
      retries: 3
      start_period: 10m

volumes:
  data: {}
`,
})
