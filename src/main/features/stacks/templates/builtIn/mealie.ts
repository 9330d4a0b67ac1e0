// Mealie, with its data in SQLite.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const mealie = defineTemplate({
  id: 'mealie',
  name: 'Mealie',
  version: pinnedVersion('ghcr.io/mealie-recipes/mealie'),
  sentence: 'Recipes and meal plans',
  category: 'Productivity',
  memory: '512 MiB',
  storage: '1 GiB',
  site: { service: 'mealie', port: 9000 },
  checkedAgainst: [{ repository: 'mealie-recipes/mealie', version: 'v2.0.0' }],
  isHidden: true,
  firstVisit: {
    access: 'defaultLogin',
    note: 'Right after the deploy, log in as changeme@example.com with the password “MyPassword”. Then change the email address and the password.',
  },
  compose: `services:
  mealie:
    image: ${pinnedImage('ghcr.io/mealie-recipes/mealie')}
    environment:
      BASE_URL: $SITE_URL
      ALLOW_SIGNUP: 'false'
    volumes:
      - data:/app/data
    healthcheck:
      # The image's own check has no start period, so Swarm would kill a slow first start.
      start_period: 10m

volumes:
  data: {}
`,
})
