// Detects PHP apps and serves them with Apache, installing Composer packages and required extensions.
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import {
  aptInstall,
  lines,
  findNewestVersion,
  runInstruction,
  cmdInstruction,
  type Detect,
} from './detectorHelpers.ts'

const releases = ['8.4', '8.3', '8.2', '8.1', '8.0', '7.4'] as const

/**
 * PHP extensions that are not in the official image, mapped to the Debian packages needed to compile them.
 */
const extensions: Readonly<Record<string, readonly string[]>> = {
  bcmath: [],
  calendar: [],
  exif: [],
  gd: ['libfreetype-dev', 'libjpeg62-turbo-dev', 'libpng-dev', 'libwebp-dev'],
  gettext: [],
  gmp: ['libgmp-dev'],
  intl: ['libicu-dev'],
  ldap: ['libldap-dev'],
  mysqli: [],
  opcache: [],
  pcntl: [],
  pdo_mysql: [],
  pdo_pgsql: ['libpq-dev'],
  pgsql: ['libpq-dev'],
  soap: ['libxml2-dev'],
  sockets: [],
  xsl: ['libxslt1-dev'],
  zip: ['libzip-dev'],
}
const peclExtensions = ['apcu', 'igbinary', 'mongodb', 'redis']

/** An Apache expression. Swarmdeck sets the variable only while the app is behind Traefik. */
const IS_FORWARDED_HTTPS =
  "osenv('TRUST_FORWARDED_PROTO') == 'true' && req_novary('X-Forwarded-Proto') == 'https'"

export const php: Detect = async ({ paths, read }, overrides) => {
  const text = await read('composer.json')
  const root = ['public', 'web', 'webroot', 'htdocs'].find((each) => paths.has(`${each}/index.php`)) ?? ''
  if (root === '' && !paths.has('index.php')) return null
  const required = parseRequirements(text)
  const version = overrides.version ?? findNewestVersion(required['php'], releases)
  const isLaravel = paths.has('artisan')
  const isSymfony = !isLaravel && 'symfony/framework-bundle' in required
  const title = isLaravel
    ? 'Laravel'
    : isSymfony
      ? 'Symfony'
      : paths.has('wp-load.php') || 'roots/wordpress' in required
        ? 'WordPress'
        : 'slim/slim' in required
          ? 'Slim'
          : 'PHP'

  const requiredExtensions = Object.keys(required).flatMap((name) =>
    name.startsWith('ext-') ? [name.slice(4)] : [],
  )
  const compiledExtensions = ['pdo_mysql', 'mysqli', ...requiredExtensions].filter(
    (name) => name in extensions,
  )
  const pecl = requiredExtensions.filter((name) => peclExtensions.includes(name))
  const build = overrides.build ?? ''
  const port = overrides.port ?? 80
  const hasLocalPackages = /"type"\s*:\s*"(?:path|artifact)"/.test(text ?? '')
  const composer = (args: string): string => runInstruction(`composer ${args}`, '/root/.composer/cache')
  const uniqueExtensions = [...new Set(compiledExtensions)]
  return {
    title,
    version,
    port,
    build,
    start: overrides.start ?? '',
    takes: ['version', 'build', 'start'],
    dockerfile: lines(
      `FROM php:${version}-apache`,
      aptInstall([
        ...(text === null ? [] : ['git', 'unzip']),
        ...uniqueExtensions.flatMap((name) => extensions[name] ?? []),
      ]),
      uniqueExtensions.includes('gd') &&
        'RUN docker-php-ext-configure gd --with-freetype --with-jpeg --with-webp',
      `RUN docker-php-ext-install ${uniqueExtensions.join(' ')}`,
      pecl.length > 0 && `RUN pecl install ${pecl.join(' ')} && docker-php-ext-enable ${pecl.join(' ')}`,
      'RUN a2enmod rewrite',
      `RUN echo "SetEnvIfExpr \\"${IS_FORWARDED_HTTPS}\\" HTTPS=on" > /etc/apache2/conf-enabled/forwarded-proto.conf`,
      root !== '' &&
        `RUN sed -i 's#/var/www/html#/var/www/html/${root}#' /etc/apache2/sites-available/*.conf`,
      port !== 80 &&
        `RUN sed -i 's/80/${port}/' /etc/apache2/ports.conf /etc/apache2/sites-available/000-default.conf`,
      ...(text === null
        ? ['COPY --chown=www-data:www-data . .']
        : [
            'COPY --from=composer:2 /usr/bin/composer /usr/local/bin/composer',
            'ENV COMPOSER_ALLOW_SUPERUSER=1 COMPOSER_CACHE_DIR=/root/.composer/cache',
            isSymfony && 'ENV APP_ENV=prod',
            !hasLocalPackages && `COPY composer.json ${paths.has('composer.lock') ? 'composer.lock ' : ''}./`,
            !hasLocalPackages && composer('install --no-dev --no-interaction --no-scripts --no-autoloader'),
            'COPY --chown=www-data:www-data . .',
            composer('install --no-dev --no-interaction --optimize-autoloader'),
          ]),
      build !== '' && runInstruction(build),
      `EXPOSE ${port}`,
      overrides.start ? cmdInstruction(overrides.start) : '',
    ),
    because: root === '' ? 'index.php' : `${root}/index.php`,
  }
}

function parseRequirements(text: string | null): Readonly<Record<string, string>> {
  const parsed = tryParseJson(text ?? '{}')
  if (typeof parsed !== 'object' || parsed === null || !('require' in parsed)) return {}
  const { require } = parsed
  return typeof require === 'object' && require !== null
    ? Object.fromEntries(Object.entries(require).map(([name, range]) => [name, String(range)]))
    : {}
}
