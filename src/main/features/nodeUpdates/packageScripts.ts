// Shell scripts for apt and dnf, and the parser for their output.
import type { PackageUpdate, PendingUpdates } from '#shared/model/nodeUpdates.ts'
import { shellLine } from '#shared/text/shellQuote.ts'

type PackageManager = PendingUpdates['packageManager']

/**
 * Amazon Linux locks dnf to the installed release, which never gets updates. Use the latest release, unless
 * the administrator has chosen a release.
 */
const selectDnfRelease = `release=
if grep -Eqs '^ID="?amzn"?$' /etc/os-release && [ ! -s /etc/dnf/vars/releasever ]; then release=--releasever=latest; fi`

const detectManager = `${selectDnfRelease}
if command -v apt-get >/dev/null && [ -e /etc/debian_version ]; then manager=apt
elif command -v dnf >/dev/null && [ ! -e /run/ostree-booted ]; then manager=dnf
else exit 0; fi`

/**
 * Refreshes the package lists. The script works around two defaults:
 * - apt and dnf can report success even if a repository is unreachable. The script makes them fail.
 * - apt fails at once if its daily timer has locked the lists. The script waits and retries.
 */
export const refreshScript = `${detectManager}
if [ $manager = apt ]; then
  for attempt in $(seq 60); do
    output=$(apt-get -qq -o APT::Update::Error-Mode=any update 2>&1) && exit
    case $output in *'Could not get lock'*) sleep 5 ;; *) break ;; esac
  done
  echo "$output" >&2; exit 1
else dnf $release -q -y --refresh '--setopt=*.skip_if_unavailable=0' makecache; fi`

/**
 * Lists pending updates without needing root access or the network. apt builds its cache in memory, because
 * as root it would write about 100 MB.
 *
 * The script also detects a pending reboot by comparing package installation times with the boot time. The
 * usual signals are not enough: Debian sets no reboot flag for a new kernel, and dnf's needs-restarting
 * plugin may not be installed.
 *
 * The dnf query formats end with an explicit newline, because only dnf 4 adds one automatically.
 */
export const inspectScript = String.raw`${detectManager}
set -e
echo "manager $manager"
echo "boot $(cat /proc/sys/kernel/random/boot_id)"
flag_if_newer() { awk -v boot="$(sed -n 's/^btime //p' /proc/stat)" '$1 + 0 > boot + 0 { print "reboot" }'; }
[ ! -e /run/reboot-required ] || echo reboot
case $(readlink "/proc/$(cat /run/docker.pid 2>/dev/null)/exe") in *'(deleted)') echo reboot ;; esac
if [ $manager = apt ]; then
  stat -c %Z /boot/vmlinuz-* 2>/dev/null | flag_if_newer
  if dpkg-query -W -f '${'$'}{db:Status-Abbrev}\n' | grep -q '^.[HUFWt]'; then echo incomplete; fi
  nice apt-get --simulate --with-new-pkgs -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= upgrade
else
  rpm -q --qf '%{INSTALLTIME}\n' kernel kernel-core kernel-rt kernel-uek glibc systemd dbus dbus-broker linux-firmware microcode_ctl | flag_if_newer
  query() { nice dnf $release -q --cacheonly '--setopt=*.skip_if_unavailable=0' repoquery --upgrades "$@"; }
  query --latest-limit=1 --queryformat 'rpm %{name} %{evr}\n'
  query --security --queryformat 'security %{name}\n'
fi`

export const ENGINE_PACKAGE = /^(?:docker(?:-ce|-ee|\.io|-engine)?|moby-engine)$/
/** These packages depend on each other, so they are held back together. */
const DOCKER_PACKAGE = /^(?:docker|moby|containerd|runc)(?:$|[.-])/

const parseMajor = (version: string): number => Number.parseInt(version.replace(/^\d+:/, ''), 10)

/** Returns null if the node has no supported package manager. */
export function parseInspection(
  output: string,
  engineVersion: string,
  localBootId: string | null,
): PendingUpdates | null {
  const lines = new Set(output.split('\n'))
  const packageManager = (['apt', 'dnf'] as const).find((name) => lines.has(`manager ${name}`))
  if (packageManager === undefined) return null
  const packages: PackageUpdate[] = []
  let newRelease = false
  for (const line of lines) {
    const match =
      /^Inst (?<name>\S+) (?:\[(?<installed>\S+)\] )?\((?<version>\S+) (?<origins>.*)\)/.exec(line) ??
      /^rpm (?<name>\S+) (?<version>\S+)$/.exec(line)
    if (match?.groups === undefined) continue
    const { name = '', installed = '', version = '', origins = '' } = match.groups
    packages.push({ name, version, security: /-security/i.test(origins) || lines.has(`security ${name}`) })
    if (name === 'base-files' && parseMajor(version) > parseMajor(installed)) newRelease = true
  }
  const engine = packages.find(
    ({ name, version }) => ENGINE_PACKAGE.test(name) && parseMajor(version) !== parseMajor(engineVersion),
  )
  return {
    packageManager,
    packages,
    rebootRequired: lines.has('reboot'),
    incomplete: lines.has('incomplete'),
    newRelease,
    dockerMajor: engine === undefined ? null : parseMajor(engine.version),
    runsSwarmdeck: localBootId !== null && lines.has(`boot ${localBootId}`),
  }
}

/** Splits the pending updates into the packages to install and the names of the packages to hold back. */
export function selectPackages({ packages, dockerMajor }: PendingUpdates, allowsDockerMajor = false) {
  const isHeld = ({ name }: PackageUpdate) =>
    dockerMajor !== null && !allowsDockerMajor && DOCKER_PACKAGE.test(name)
  return {
    install: packages.filter((each) => !isHeld(each)),
    held: packages.filter(isHeld).map(({ name }) => name),
  }
}

/**
 * Holds packages back with a temporary apt preferences file. `apt-mark hold` is avoided because its holds
 * would remain after a crash.
 *
 * `DPkg::Lock::Timeout` does not cover the lock on apt's download folder, so the script retries after that
 * error. Its output must be redirected to the file `log`.
 */
export function buildInstallScript(
  manager: PackageManager,
  held: readonly string[],
  downloadOnly = false,
): string {
  if (manager === 'dnf')
    return `${selectDnfRelease}
dnf $release ${shellLine(['-y', ...held.map((name) => `--exclude=${name}`), 'upgrade'])}${downloadOnly ? ' --downloadonly' : ''}`
  const pins = held.flatMap((name) => [`Package: ${name}`, 'Pin: version *', 'Pin-Priority: -1', ''])
  return `set -e
export LANGUAGE=C DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none NEEDRESTART_MODE=l
${shellLine(['printf', String.raw`%s\n`, ...pins])} >preferences
[ ! -e /etc/apt/preferences ] || cat /etc/apt/preferences >>preferences
for attempt in $(seq 120); do
  apt-get -q -y --with-new-pkgs -o Dir::Etc::Preferences="$PWD/preferences" -o DPkg::Lock::Timeout=600 \\
    -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold upgrade${downloadOnly ? ' --download-only' : ''} && exit
  code=$?
  tail -n 1 log | grep -q '^E: Unable to lock directory' || break
  sleep 5
done
exit $code`
}

const isErrorLine = (line = ''): boolean => /^(?:E|Error): \S/.test(line)

/** Returns the first line of the last group of errors. Earlier groups belong to attempts that were retried. */
export const findErrorLine = (log: readonly string[]): string | undefined =>
  log
    .findLast((line, index) => isErrorLine(line) && !isErrorLine(log[index - 1]))
    ?.replaceAll(/^\w+: |[.\s]+$/g, '')
