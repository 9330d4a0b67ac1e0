import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const audiobookshelf = defineTemplate({
  id: 'audiobookshelf',
  name: 'Audiobookshelf',
  version: pinnedVersion('ghcr.io/advplyr/audiobookshelf'),
  sentence: 'Audiobooks and podcasts',
  category: 'Media',
  memory: '512 MiB',
  storage: 'Varies',
  site: { service: 'audiobookshelf', port: 80, published: 13378 },
  checkedAgainst: [{ repository: 'advplyr/audiobookshelf', version: 'v2.36.0' }],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy and create the root user. Then add /audiobooks and /podcasts as libraries.',
  },
  compose: `services:
  audiobookshelf:
    image: ${pinnedImage('ghcr.io/advplyr/audiobookshelf')}
    volumes:
      - audiobooks:/audiobooks
      - podcasts:/podcasts
      - metadata:/metadata
      - config:/config
    healthcheck:
      test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:80/healthcheck']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 10m

volumes:
  audiobooks: {}
  podcasts: {}
  metadata: {}
  config: {}
`,
})
