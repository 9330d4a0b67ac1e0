// The `media` volume starts empty. Users copy their media into it, or replace it with a network share.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const jellyfin = defineTemplate({
  id: 'jellyfin',
  name: 'Jellyfin',
  version: pinnedVersion('jellyfin/jellyfin'),
  sentence: 'Movies, TV shows and music',
  category: 'Media',
  memory: '1 GiB',
  storage: 'Varies',
  site: { service: 'jellyfin', port: 8096 },
  checkedAgainst: [{ repository: 'jellyfin/jellyfin-packaging', version: 'v10.11.11-202606061137' }],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy and finish the setup wizard. Then add /media as a library.',
  },
  compose: `services:
  jellyfin:
    image: ${pinnedImage('jellyfin/jellyfin')}
    environment:
      JELLYFIN_PublishedServerUrl: $SITE_URL
    volumes:
      - config:/config
      - cache:/cache
      - media:/media
    healthcheck:
      # With the image's own timing, Swarm would kill a slow start or migration.
      start_period: 10m

volumes:
  config: {}
  cache: {}
  media: {}
`,
})
