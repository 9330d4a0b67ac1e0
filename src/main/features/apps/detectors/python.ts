// Detects Python apps, their package manager and their server.
import {
  aptInstall,
  lines,
  findNewestVersion,
  findListenPort,
  runInstruction,
  cmdInstruction,
  type AppFolder,
  type Detect,
} from './detectorHelpers.ts'

const releases = ['3.13', '3.12', '3.11', '3.10', '3.9'] as const

/** Debian packages that certain Python packages depend on. Most Python packages need none. */
const systemPackages: ReadonlyArray<readonly [RegExp, readonly string[]]> = [
  [/\bpsycopg2?\b(?!-binary|\[binary)/, ['gcc', 'libc6-dev', 'libpq-dev']],
  [/\bmysqlclient\b/, ['gcc', 'libc6-dev', 'default-libmysqlclient-dev', 'pkg-config']],
  [/\bpython-ldap\b/, ['gcc', 'libc6-dev', 'libldap-dev', 'libsasl2-dev']],
  [/\buwsgi\b/, ['gcc', 'libc6-dev']],
  [/\bweasyprint\b/, ['libpango-1.0-0', 'libpangoft2-1.0-0']],
  [/\bopencv-python\b(?!-headless)/, ['libgl1', 'libglib2.0-0']],
  [/\bgit\+/, ['git']],
]

export const python: Detect = async (folder, overrides) => {
  const { paths, read } = folder
  const requirements = await read('requirements.txt')
  const project = await read('pyproject.toml')
  const pipfile = await read('Pipfile')
  const main = ['main.py', 'app.py', 'server.py', 'run.py'].find((file) => paths.has(file))
  if (
    requirements === null &&
    project === null &&
    pipfile === null &&
    main === undefined &&
    !paths.has('manage.py')
  )
    return null
  // For uv projects, include the patch version, because uv requires exactly the pinned Python version.
  const release = paths.has('uv.lock') ? /\d+(?:\.\d+)+/ : /\d+\.\d+/
  const pinnedVersion = release.exec(
    (await read('.python-version')) ?? (await read('runtime.txt')) ?? '',
  )?.[0]
  const range = /^(?:requires-python|python|python_version)\s*=\s*"([^"]+)"/m.exec(
    `${project ?? ''}\n${pipfile ?? ''}`,
  )?.[1]
  const exact = paths.has('uv.lock') ? /^\s*==\s*(\d+(?:\.\d+){2})$/.exec(range ?? '')?.[1] : undefined
  const version = overrides.version ?? pinnedVersion ?? exact ?? findNewestVersion(range, releases)

  // Strip comments, which may mention packages that are not installed.
  const dependencies = `${requirements ?? ''}\n${project ?? ''}\n${pipfile ?? ''}`
    .replaceAll(/#.*$/gm, '')
    .toLowerCase()
  const aptPackages = systemPackages.flatMap(([test, packages]) => (test.test(dependencies) ? packages : []))
  // Install git if the app calls it. Many apps run git at startup to get their version, and crash if it is
  // missing.
  const texts = await readSources(folder, isAppSource)
  if (texts.some(([, text]) => /['"]git(?: (?:describe|log|rev-parse|show)\b|['"], ?['"])/.test(text)))
    aptPackages.push('git')
  const app = await detectServer(folder, dependencies, main)
  const build = overrides.build ?? app.build
  const start = overrides.start || app.start
  const port =
    overrides.port ??
    (start.startsWith('python ') ? findListenPort(await read(start.slice(7))) : undefined) ??
    8000
  const isLockStale =
    requirements !== null && pipfile !== null && !isLockCurrent(pipfile, (await read('Pipfile.lock')) ?? '')
  const isServerMissing = app.server !== '' && !new RegExp(String.raw`\b${app.server}\b`).test(dependencies)
  return {
    title: app.title,
    version,
    port,
    build,
    start,
    takes: ['version', 'build', 'start'],
    dockerfile: lines(
      `FROM python:${version}-slim`,
      'WORKDIR /app',
      'ENV PYTHONUNBUFFERED=1',
      aptInstall(aptPackages),
      ...installSteps(
        folder,
        requirements,
        project,
        isLockStale ? null : pipfile,
        isServerMissing ? app.server : '',
      ),
      `ENV HOST=0.0.0.0 PORT=${port}${[...paths].some((path) => path.startsWith('src/')) ? ' PYTHONPATH=/app:/app/src' : ''}`,
      build !== '' && runInstruction(build),
      `EXPOSE ${port}`,
      cmdInstruction(start),
    ),
    because: app.because,
  }
}

/**
 * Whether Pipfile.lock matches the Pipfile's packages and pinned versions. pipenv rejects a stale lock file.
 */
function isLockCurrent(pipfile: string, lock: string): boolean {
  const packages = /^\[packages\]\s*$([\s\S]*?)(?=^\[|$(?![\s\S]))/m.exec(pipfile)?.[1] ?? ''
  const locked = lock.toLowerCase().replaceAll('_', '-')
  return [...packages.matchAll(/^\s*"?([\w.-]+)"?\s*=(.*)$/gm)].every(([, name = '', range = '']) => {
    const [, found = ''] =
      new RegExp(String.raw`"${name.toLowerCase().replaceAll('_', '-')}":\s*\{([^}]*)`).exec(locked) ?? []
    const pinned = /==\s*([\w.]+)/.exec(range)?.[1]
    return found !== '' && (pinned === undefined || found.includes(`"==${pinned}"`))
  })
}

/**
 * Installs dependencies before copying the source, so that their layer stays cached.
 * @param server an extra package to install, such as gunicorn, or an empty string
 */
function installSteps(
  { paths }: AppFolder,
  requirements: string | null,
  project: string | null,
  pipfile: string | null,
  server: string,
): string[] {
  const pip = (args: string): string => runInstruction(`pip install ${args}`, '/root/.cache/pip')
  const serverSteps = server === '' ? [] : [pip(server)]
  if (paths.has('uv.lock')) {
    // In a uv workspace, copy all files first, because the install needs every member package.
    const needsAllFiles = /^\[tool\.uv\.(?:workspace|sources)/m.test(project ?? '')
    const sync = (flags: string): string =>
      runInstruction(`uv sync --frozen --no-dev${flags}`, '/root/.cache/uv')
    return [
      pip('uv'),
      'ENV UV_LINK_MODE=copy UV_PYTHON_DOWNLOADS=never PATH=/app/.venv/bin:$PATH',
      ...(needsAllFiles
        ? ['COPY . .']
        : ['COPY pyproject.toml uv.lock ./', sync(' --no-install-project'), 'COPY . .']),
      sync(''),
      ...(server === '' ? [] : [runInstruction(`uv pip install ${server}`, '/root/.cache/uv')]),
    ]
  }
  if (paths.has('poetry.lock'))
    return [
      pip('poetry'),
      'ENV POETRY_VIRTUALENVS_CREATE=false',
      'COPY pyproject.toml poetry.lock ./',
      runInstruction('poetry install --only main --no-root', '/root/.cache/pypoetry'),
      ...serverSteps,
      'COPY . .',
    ]
  if (pipfile !== null && (paths.has('Pipfile.lock') || requirements === null))
    return [
      pip('pipenv'),
      `COPY Pipfile ${paths.has('Pipfile.lock') ? 'Pipfile.lock ' : ''}./`,
      runInstruction(
        `pipenv install --system ${paths.has('Pipfile.lock') ? '--deploy' : '--skip-lock'}`,
        '/root/.cache/pip',
      ),
      ...serverSteps,
      'COPY . .',
    ]
  if (requirements !== null) {
    // Copy all files first if requirements.txt refers to other files, as in `-r base.txt`, `-e .` or
    // `./library`.
    const needsAllFiles = /^\s*(?:-[rce]\b|--requirement|--constraint|--editable|\.)/m.test(requirements)
    const packages = pip('-r requirements.txt')
    return needsAllFiles
      ? ['COPY . .', packages, ...serverSteps]
      : ['COPY requirements.txt ./', packages, ...serverSteps, 'COPY . .']
  }
  if (project !== null && /^dependencies\s*=|^\[tool\.poetry\.dependencies\]/m.test(project))
    return /^dependencies\s*=/m.test(project)
      ? [
          pip('uv'),
          'COPY pyproject.toml ./',
          runInstruction('uv pip install --system -r pyproject.toml', '/root/.cache/uv'),
          ...serverSteps,
          'COPY . .',
        ]
      : ['COPY . .', pip('.'), ...serverSteps]
  return [...serverSteps, 'COPY . .']
}

interface Server {
  readonly title: string
  /** The server package, such as gunicorn. Empty if the app runs its own server. */
  readonly server: string
  readonly build: string
  readonly start: string
  readonly because: string
}

async function detectServer(
  folder: AppFolder,
  dependencies: string,
  main: string | undefined,
): Promise<Server> {
  const { paths, read } = folder
  const has = (name: string): boolean =>
    new RegExp(String.raw`(?:^|[^\w-])${name}(?![\w-])`, 'm').test(dependencies)
  const gunicorn = (app: string): string => `gunicorn --bind 0.0.0.0:$PORT ${app}`
  if (paths.has('manage.py')) {
    const manage = (await read('manage.py')) ?? ''
    const wsgi = [...paths]
      .filter((path) => path.endsWith('/wsgi.py'))
      .toSorted((a, b) => a.length - b.length)[0]
    const settings = /DJANGO_SETTINGS_MODULE['"],\s*['"]([\w.]+)['"]/.exec(manage)?.[1] ?? ''
    const texts = await readSources(
      folder,
      (path) => path.startsWith(settings.split('.').slice(0, -1).join('/')) && /settings/.test(path),
    )
    const module = wsgi === undefined ? `${settings.split('.')[0]}.wsgi` : moduleOf(wsgi)
    return {
      title: 'Django',
      server: 'gunicorn',
      build: texts.some(([, text]) => /^\s*STATIC_ROOT\s*=/m.test(text))
        ? 'python manage.py collectstatic --noinput'
        : '',
      start: gunicorn(module),
      because: `manage.py and ${module}`,
    }
  }
  const isAsync = has('fastapi') || has('starlette')
  const isFlask = has('flask')
  if (isAsync || isFlask) {
    const title = has('fastapi') ? 'FastAPI' : isAsync ? 'Starlette' : 'Flask'
    const found = await findAppObject(folder, title)
    const app = found ?? `${(main ?? 'main.py').replace(/\.py$/, '')}:app`
    return {
      title,
      server: isAsync ? 'uvicorn' : 'gunicorn',
      build: '',
      start: isAsync
        ? `uvicorn --host 0.0.0.0 --port $PORT ${app}`
        : gunicorn(/[()]/.test(app) ? `'${app}'` : app),
      because: `${title} with ${app}`,
    }
  }
  if (has('streamlit') && main !== undefined)
    return {
      title: 'Streamlit',
      server: '',
      build: '',
      start: `streamlit run ${main} --server.address 0.0.0.0 --server.port $PORT`,
      because: `Streamlit app in ${main}`,
    }
  return {
    title: 'Python',
    server: '',
    build: '',
    start: `python ${main ?? 'main.py'}`,
    because: main ?? 'a Python project',
  }
}

/**
 * Finds the application object, such as `shop.main:app`. Files that are closest to the root folder are
 * searched first.
 */
async function findAppObject(folder: AppFolder, framework: string): Promise<string | undefined> {
  const texts = await readSources(folder, isAppSource)
  const appAssignment = new RegExp(String.raw`^(\w+)(?:\s*:\s*\w+)?\s*=\s*(?:\w+\.)?${framework}\(`, 'm')
  for (const [path, text] of texts) {
    const name = appAssignment.exec(text)?.[1] ?? /^(\w+)\s*=\s*(?:create|make)_app\(/m.exec(text)?.[1]
    if (name !== undefined) return `${moduleOf(path)}:${name}`
  }
  for (const [path, text] of texts) {
    const factory = /^def ((?:create|make)_app)\(/m.exec(text)?.[1]
    if (factory !== undefined) return `${moduleOf(path)}:${factory}()`
  }
  return undefined
}

const isAppSource = (path: string): boolean =>
  !/(?:^|\/)(?:tests?|docs?|examples?)\/|(?:^|\/)test_/.test(path)

const moduleOf = (path: string): string =>
  path
    .replace(/^src\//, '')
    .replace(/(?:\/__init__)?\.py$/, '')
    .replaceAll('/', '.')

/** Reads Python files up to four levels deep, shallowest first. */
async function readSources(
  { paths, read }: AppFolder,
  isWanted: (path: string) => boolean,
): Promise<Array<readonly [string, string]>> {
  const depth = (path: string): number => path.split('/').length
  const files = [...paths]
    .filter((path) => path.endsWith('.py') && depth(path) <= 4 && isWanted(path))
    .toSorted((a, b) => depth(a) - depth(b) || (a < b ? -1 : 1))
    .slice(0, 300)
  return Promise.all(files.map(async (path) => [path, (await read(path)) ?? ''] as const))
}
