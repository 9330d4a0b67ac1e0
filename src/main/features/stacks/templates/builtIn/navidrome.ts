// The `music` volume starts empty. Users copy their music into it, or replace it with a network share.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const navidrome = defineTemplate({
  id: 'navidrome',
  name: 'Navidrome',
  version: pinnedVersion('deluan/navidrome'),
  sentence: 'Music server',
  category: 'Media',
  memory: '256 MiB',
  storage: 'Varies',
  site: { service: 'navidrome', port: 4533 },
  checkedAgainst: [{ repository: 'navidrome/navidrome', version: 'v0.63.2' }],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy and create the admin user. Navidrome reads music from the volume at /music.',
  },
  compose: `services:
  navidrome:
    image: ${pinnedImage('deluan/navidrome')}
    environment:
      ND_BASEURL: $SITE_URL
    volumes:
      - data:/data
      - music:/music
    healthcheck:
      test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:4533/ping']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 10m

volumes:
  data: {}
  music: {}
`,
})
