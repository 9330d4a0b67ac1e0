// `npm run api:baseline`: records the OpenAPI document and the output of alert channels. Run it only for a release.
import { writeFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import manifest from '../package.json' with { type: 'json' }
import { buildOpenApi } from '../src/main/server/rest/openApi.ts'
import { routes } from '../src/main/server/rest/routes.ts'
import { recordChannelOutput } from '#testing/alerts/recordChannelOutput.ts'

const document = JSON.stringify(buildOpenApi(routes, manifest.version))
const file = new URL(`../src/testing/data/releasedOpenApi/${manifest.version}.json.gz`, import.meta.url)
writeFileSync(file, gzipSync(document), { flag: 'wx' })

const alertsFile = new URL(`../src/testing/data/releasedAlerts/${manifest.version}.json`, import.meta.url)
writeFileSync(alertsFile, `${JSON.stringify(await recordChannelOutput(), null, 2)}\n`, { flag: 'wx' })
