// The built-in templates: the starter stack, then the others by popularity.
import { actualBudget } from './actualBudget.ts'
import { adguardHome } from './adguardHome.ts'
import { audiobookshelf } from './audiobookshelf.ts'
import { cronJob } from './cronJob.ts'
import { ghost } from './ghost.ts'
import { gitea } from './gitea.ts'
import { immich } from './immich.ts'
import { jellyfin } from './jellyfin.ts'
import { matomo } from './matomo.ts'
import { mealie } from './mealie.ts'
import { miniflux } from './miniflux.ts'
import { monitoring } from './monitoring.ts'
import { n8n } from './n8n.ts'
import { navidrome } from './navidrome.ts'
import { nextcloud } from './nextcloud.ts'
import { ntfy } from './ntfy.ts'
import { paperless } from './paperless.ts'
import { registry } from './registry.ts'
import { syncthing } from './syncthing.ts'
import { traefik } from './traefik.ts'
import { umami } from './umami.ts'
import { uptimeKuma } from './uptimeKuma.ts'
import { vaultwarden } from './vaultwarden.ts'
import { vikunja } from './vikunja.ts'
import { webServerWithDatabase } from './webServerWithDatabase.ts'
import { wikiJs } from './wikiJs.ts'
import { wordpress } from './wordpress.ts'
import type { Template } from '../template.ts'

export const builtInTemplates: readonly Template[] = [
  webServerWithDatabase,
  nextcloud,
  vaultwarden,
  immich,
  jellyfin,
  paperless,
  gitea,
  wordpress,
  ghost,
  n8n,
  uptimeKuma,
  monitoring,
  traefik,
  vikunja,
  miniflux,
  wikiJs,
  mealie,
  umami,
  matomo,
  actualBudget,
  navidrome,
  audiobookshelf,
  syncthing,
  ntfy,
  adguardHome,
  registry,
  cronJob,
]
