// Switches the service to an uploaded build, and back if that build does not start. The switch runs on the server as
// a systemd unit of its own, so that it finishes even if this computer goes to sleep.
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'
import { DATA_DIR, INSTALL_DIR, STATE_DIR, UNIT_FILE, UPDATE_DIR } from '#core/platform/servicePaths.ts'
import type { Installation, Server } from './inspectServer.ts'
import { NODE_DIR, NODE_PATH } from './nodeRuntime.ts'

const UPDATE_UNIT = 'swarmdeck-update'
/** A build counts as started if the same process still responds after this time. */
const SETTLE_SECONDS = 10

const PROBE_PROGRAM = `
const authorization = 'Bearer ' + fs.readFileSync('${STATE_DIR}/token', 'utf8').trim()
fetch(process.argv[1], { headers: { authorization }, signal: AbortSignal.timeout(10000) })
  .then(({ ok }) => process.exit(ok ? 0 : 1))`

/**
 * If the server loses power during an update, `previous` remains. The next update keeps that copy unless the service
 * responds, because the data may since have been migrated by a build that does not work.
 */
const buildSwitchScript = (buildDir: string, { port, user }: Installation): string => `
PATH=$PATH:/usr/sbin:/sbin
cd ${UPDATE_DIR} || exit
exec >log 2>&1
finish() { sync -f .; echo "$1" >result; exit; }
responds() { ${NODE_PATH} -e ${shellQuote(PROBE_PROGRAM)} http://127.0.0.1:${port}/api/people 2>/dev/null; }
main_pid() { systemctl show -p MainPID --value swarmdeck; }

if [ -d ${DATA_DIR} ] && { [ ! -d previous/data ] || responds; }; then
  [ ! -e ${UNIT_FILE} ] || systemctl stop swarmdeck || finish unchanged
  rm -rf previous copy failed-data
  if ! { mkdir copy && cp -a ${DATA_DIR} copy/data && { [ ! -e ${UNIT_FILE} ] || cp ${UNIT_FILE} copy/unit; } &&
    sync -f . && mv copy previous; }; then
    rm -rf copy
    [ ! -e ${UNIT_FILE} ] || systemctl start swarmdeck
    finish unchanged
  fi
fi

systemctl reset-failed swarmdeck 2>/dev/null
started=$(date +%s)
if timeout 300 ${NODE_PATH} ${buildDir}/out/main/cli.js service install --port ${port} --user ${user} >/dev/null &&
  pid=$(main_pid) && sleep ${SETTLE_SECONDS} && [ "$(main_pid)" = "$pid" ] &&
  grep -qF ${buildDir}/ /proc/$pid/cmdline && responds; then
  rm -rf previous
  find ${INSTALL_DIR} -mindepth 1 -maxdepth 1 ! -path ${buildDir} ! -path ${NODE_DIR} -exec rm -rf {} +
  finish started
fi

journalctl -q -u swarmdeck --since @$started -n 40 --no-pager -o cat
exec >/dev/null 2>&1
systemctl stop swarmdeck
if [ -e previous/unit ]; then cp previous/unit ${UNIT_FILE}; else systemctl disable swarmdeck; rm -f ${UNIT_FILE}; fi
systemctl daemon-reload
if [ -d previous/data ]; then
  rm -rf failed-data
  { [ ! -e ${DATA_DIR} ] || mv ${DATA_DIR} failed-data; } && mv -T previous/data ${DATA_DIR} || finish down
fi
rm -rf previous
grep -qsF ${buildDir}/ ${UNIT_FILE} || rm -rf ${buildDir}
[ -e ${UNIT_FILE} ] || finish removed
systemctl reset-failed swarmdeck
systemctl start swarmdeck
for attempt in $(seq 60); do if responds; then finish restored; fi; sleep 1; done
finish down`

const WAIT_SCRIPT = `while systemctl is-active --quiet ${UPDATE_UNIT} 2>/dev/null; do sleep 1; done`

/** Waits for a switch that an interrupted install or update has started. */
export async function waitForActivation(shell: Server['shell'], signal: AbortSignal): Promise<void> {
  await shell.runOrThrow(WAIT_SCRIPT, { signal, asRoot: true })
}

export async function activateBuild(
  { shell, name }: Server,
  buildDir: string,
  installation: Installation,
  signal: AbortSignal,
): Promise<void> {
  const script = `set -e
${WAIT_SCRIPT}
mkdir -p -m 700 ${UPDATE_DIR}
cd ${UPDATE_DIR}
rm -f result log switch.sh
cat >switch.sh
systemd-run --quiet --collect --unit ${UPDATE_UNIT} /bin/sh ${UPDATE_DIR}/switch.sh
${WAIT_SCRIPT}
sed 's/^/result /' result || true
tail -n 60 log | cut -c 1-300 | sed 's/^/log /'`
  const input = buildSwitchScript(buildDir, installation)
  const lines = new ScriptLines(await shell.runOrThrow(script, { signal, asRoot: true, input }))
  const result = lines.first('result')
  if (result === 'started') return

  const log = lines.all('log')
  const cause = (
    log.findLast((line) => /^\w*Error\b|^(?:swarmdeck|cp): /.test(line)) ??
    log.at(-1) ??
    ''
  ).trim()
  const because = cause === '' ? '.' : `: ${cause.replace(/^swarmdeck: |[.:]$/g, '')}.`
  const notStarted = `This build did not start on ${name}${because}`
  const messages: Readonly<Record<string, string>> = {
    unchanged: `The data folder on ${name} could not be copied${because} The previous build is still installed.`,
    restored: `${notStarted} The previous build is running again, with its data.`,
    removed: `${notStarted} The service was removed again.`,
  }
  throw new AppError(
    'host.commandFailed',
    messages[result] ?? `${notStarted} Swarmdeck is not running there.`,
    {
      hint: `To see the service’s log, run on ${name}: sudo journalctl -u swarmdeck`,
      details: { said: log.join('\n') },
    },
  )
}
