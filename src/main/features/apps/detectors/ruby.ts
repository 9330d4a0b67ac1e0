// Detects Ruby apps with a Gemfile: Rails, Sinatra and other Rack apps.
import {
  aptInstall,
  lines,
  findNewestVersion,
  readPinnedVersion,
  runInstruction,
  cmdInstruction,
  type AppFolder,
  type Detect,
} from './detectorHelpers.ts'
import { addNodeRuntime, installNodePackages } from './nodejs.ts'

const releases = ['3.4', '3.3', '3.2', '3.1'] as const

/** Debian packages needed by specific gems. */
const systemPackages: Readonly<Record<string, readonly string[]>> = {
  pg: ['libpq-dev'],
  mysql2: ['default-libmysqlclient-dev'],
  trilogy: ['libssl-dev'],
  sqlite3: ['libsqlite3-dev'],
  image_processing: ['libvips'],
  'ruby-vips': ['libvips'],
  mini_magick: ['imagemagick'],
}

/** Gems that build assets with Node.js. */
const nodeGems = /^(?:(?:js|css)bundling-rails|webpacker|shakapacker|vite_rails|execjs|terser|uglifier)$/
const assetGems = /^(?:propshaft|sprockets(?:-rails)?|sassc?-rails|webpacker|shakapacker|vite_rails)$/

export const ruby: Detect = async (folder, overrides) => {
  const { paths, read } = folder
  const gemfile = (await read('Gemfile'))?.replaceAll(/^[ \t]*#.*$/gm, '')
  if (gemfile === undefined) return null
  const lock = (await read('Gemfile.lock')) ?? ''
  const gems = [
    ...gemfile.matchAll(/^\s*gem[\s(]+['"]([\w.-]+)/gm),
    ...lock.matchAll(/^ {4}([\w.-]+) \(/gm),
  ].map(([, name = '']) => name)
  const app = await detectServer(folder, gems)
  if (app === null) return null
  const { isRails = false } = app
  const version = overrides.version ?? (await detectVersion(folder, gemfile, lock))
  const build = overrides.build ?? app.build
  const start = overrides.start || app.start
  const port = overrides.port ?? 3000
  const hasNode = isRails && gems.some((name) => nodeGems.test(name))
  // The Gemfile may load other files or refer to gems inside the repository. If so, copy all files before
  // `bundle install`.
  const needsAllFiles =
    /\b(?:gemspec|eval_gemfile|require_relative|instance_eval)\b|\bpath(?::| *=>| +['"])/.test(gemfile) ||
    [...paths].some((path) => path.startsWith('vendor/cache/'))
  const manifestFiles = ['Gemfile', 'Gemfile.lock', '.ruby-version', '.tool-versions'].filter((file) =>
    paths.has(file),
  )
  const hasServer = gems.some((name) => /^(?:puma|thin|falcon|unicorn|webrick)$/.test(name))
  return {
    title: app.title,
    version,
    port,
    build,
    start,
    takes: ['version', 'build', 'start'],
    dockerfile: lines(
      `FROM ruby:${version}-slim`,
      'WORKDIR /app',
      aptInstall(['build-essential', 'git', 'libyaml-dev', 'pkg-config', ...gems.flatMap(packagesOf)]),
      ...(hasNode ? await addNodeRuntime(folder) : []),
      `ENV BUNDLE_WITHOUT=development:test RACK_ENV=production ${isRails ? 'RAILS_ENV=production RAILS_LOG_TO_STDOUT=1 RAILS_SERVE_STATIC_FILES=1' : 'APP_ENV=production'}`,
      needsAllFiles ? 'COPY . .' : `COPY ${manifestFiles.join(' ')} ./`,
      'RUN bundle install',
      !needsAllFiles && 'COPY . .',
      // Add Puma, because Ruby 3 does not include a web server. This must come after the COPY, or the COPY
      // would overwrite the updated Gemfile.
      !hasServer && 'RUN bundle add puma',
      ...(hasNode ? await installNodePackages(folder) : []),
      build !== '' && runInstruction(build),
      `ENV PORT=${port}`,
      `EXPOSE ${port}`,
      cmdInstruction(start),
    ),
    because: app.because,
    needs: isRails ? [railsKeyVariable(folder)] : [],
  }
}

const packagesOf = (gem: string): readonly string[] =>
  Object.hasOwn(systemPackages, gem) ? (systemPackages[gem] ?? []) : []

/** In production, Rails requires a secret key. Returns the name of the variable for that key. */
const railsKeyVariable = ({ paths }: AppFolder): string =>
  paths.has('config/credentials.yml.enc') || paths.has('config/credentials/production.yml.enc')
    ? 'RAILS_MASTER_KEY'
    : 'SECRET_KEY_BASE'

/** The Ruby version in the Gemfile takes precedence, because Bundler rejects any other version. */
async function detectVersion(folder: AppFolder, gemfile: string, lock: string): Promise<string> {
  const range = /^\s*ruby[\s(]+((?:['"][^'"]+['"][, ]*)+)/m.exec(gemfile)?.[1]
  return (
    /^['"](\d+\.\d+\.\d+)['"]/.exec(range ?? '')?.[1] ??
    (await readPinnedVersion(folder, 'ruby', '.ruby-version')) ??
    /^RUBY VERSION\s+ruby (\d+\.\d+\.\d+)/m.exec(lock)?.[1] ??
    findNewestVersion(range, releases)
  )
}

interface Server {
  readonly title: string
  readonly isRails?: true
  readonly build: string
  readonly start: string
  readonly because: string
}

/** Returns null if the Gemfile only lists tools such as Jekyll or fastlane. */
async function detectServer({ paths, read }: AppFolder, gems: readonly string[]): Promise<Server | null> {
  const application = await read('config/application.rb')
  if (application !== null && /Rails::Application/.test(application)) {
    const server = 'bundle exec rails server -b 0.0.0.0'
    // Run SQLite migrations at startup, because the database file is local to the task. Other databases are
    // migrated by the pre-deploy command.
    const usesSqlite = gems.includes('sqlite3') && !gems.some((name) => /^(?:pg|mysql2|trilogy)$/.test(name))
    const hasAssets =
      gems.some((name) => assetGems.test(name)) && !/^\s*config\.api_only\s*=\s*true/m.test(application)
    return {
      title: 'Rails',
      isRails: true,
      build: hasAssets ? 'SECRET_KEY_BASE=unused bundle exec rails assets:precompile' : '',
      start: usesSqlite ? `bundle exec rails db:prepare && exec ${server}` : server,
      because: 'Gemfile and config/application.rb',
    }
  }
  const title = ['Hanami', 'Sinatra', 'Roda'].find((name) => gems.includes(name.toLowerCase())) ?? 'Rack'
  if (paths.has('config.ru')) {
    const other = gems.includes('puma') ? undefined : gems.find((name) => Object.hasOwn(servers, name))
    return {
      title,
      build: '',
      start: `exec bundle exec ${servers[other ?? 'puma']}`,
      because: 'Gemfile and config.ru',
    }
  }
  for (const file of [...paths].filter((path) => /^[\w-]+\.rb$/.test(path)).toSorted())
    if (/^\s*require[\s(]+['"]sinatra['"]/m.test((await read(file)) ?? ''))
      return {
        title: 'Sinatra',
        build: '',
        start: `bundle exec ruby ${file}`,
        because: `Gemfile and ${file}`,
      }
  return null
}

/** The command that runs config.ru with each server. */
const servers: Readonly<Record<string, string>> = {
  puma: 'puma -b tcp://0.0.0.0:$PORT',
  falcon: 'falcon serve -b http://0.0.0.0:$PORT',
  thin: 'thin start -p $PORT',
  unicorn: 'unicorn -p $PORT',
  webrick: 'rackup -o 0.0.0.0 -p $PORT',
}
