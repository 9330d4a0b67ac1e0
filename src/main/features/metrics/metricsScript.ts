// The long-running awk program that reads counters on a node. It spawns processes only for the disks, writes
// no files, and exits when stdin closes. Works with mawk, gawk and BusyBox, and with cgroup v1 and v2.
import { shellQuote } from '#shared/text/shellQuote.ts'
import { containerdRootFunction } from '#core/hosts/dockerDisks.ts'

/**
 * The program reads these commands from stdin:
 *
 *     + N ID [PID]  track container ID as number N; the first container's PID locates the cgroups
 *     - N           stop tracking N
 *     d [FOLDER…]   free space of Docker's and containerd's directories, and of the shell-quoted folders
 *     t             one reading
 *
 * It responds with these lines, in which `-` marks an unknown value:
 *
 *     t uptime load1 load5 load15
 *     c used all, then the same for each core (ticks)
 *     m total available swapTotal swapFree (KiB)
 *     n received sent
 *     p cpu memory io
 *     d total free (KiB) inodes freeInodes path, for each directory; no numbers if it cannot be measured
 *     v             like `d`, for each mount point at or below the folders
 *     N cpu (µs) memory limit periods throttledPeriods oomKills read written received sent
 *     N ?           container N is gone
 *     ? where       the containers' cgroups were not found
 *     .             the end of the response
 *
 * Notes for maintainers:
 * - Resource limits are read only once, because a task's limits never change.
 * - File paths are built once and reused. On Debian 12, mawk leaks memory whenever it opens a newly built path.
 * - Numbers above 2^31 are printed as text or with %.0f, which every awk supports.
 * - The memory files are missing if the memory cgroup is disabled, as on Raspberry Pi OS.
 * - The program must not contain single quotes.
 */
const program = String.raw`
function first(file,   line) { line = ""; getline line < file; close(file); return line }
function known(value) { return value == "" ? "-" : value }
function value(file, key,   line, part, found) {
  found = ""
  while ((getline line < file) > 0) if (index(line, key " ") == 1) { split(line, part, " "); found = part[2]; break }
  close(file); return found
}
function ticks(   line, part, n, i, all, used, out) {
  while ((getline line < "/proc/stat") > 0) {
    if (index(line, "cpu") != 1) break
    n = split(line, part, " "); if (n > 9) n = 9
    all = 0; for (i = 2; i <= n; i++) all += part[i]
    used = all - part[5] - part[6]; out = out sprintf(" %.0f %.0f", used, all)
  }
  close("/proc/stat"); return out
}
function memory(   line, part, got) {
  while ((getline line < "/proc/meminfo") > 0) { split(line, part, " "); got[part[1]] = part[2]; if (part[1] == "SwapFree:") break }
  close("/proc/meminfo")
  return known(got["MemTotal:"]) " " known(got["MemAvailable:"]) " " known(got["SwapTotal:"]) " " known(got["SwapFree:"])
}
function pressure(file,   line) { line = first(file); return match(line, /avg10=[0-9.]+/) ? substr(line, RSTART + 6, RLENGTH - 6) : "-" }
function traffic(file, own,   line, part, received, sent, seen) {
  received = sent = seen = 0
  while ((getline line < file) > 0) {
    sub(/:/, " ", line); split(line, part, " ")
    if (!own && part[1] ~ /^docker/) { seen = 0; break }
    if (own ? !(part[1] in card) : part[1] !~ /^eth/) continue
    seen = 1; received += part[2]; sent += part[10]
  }
  close(file); return seen ? sprintf("%.0f %.0f", received, sent) : ""
}
function learn(pid, id,   file, line, part, names, i, n, at) {
  file = "/proc/" pid "/cgroup"
  while ((getline line < file) > 0) {
    split(line, part, ":"); at = index(part[3], id); if (!at) continue
    n = index(substr(part[3], at), "/"); if (n) part[3] = substr(part[3], 1, at + n - 2)
    sub(id, "@", part[3])
    if (part[2] == "") folder[""] = root part[3]
    n = split(part[2], names, ","); for (i = 1; i <= n; i++) folder[names[i]] = root "/" names[i] part[3]
  }
  close(file)
  two = !("memory" in folder) && !("cpuacct" in folder) && ("" in folder)
  return two || ("memory" in folder)
}
function path(kind, name, id,   to) { to = folder[two ? "" : kind]; sub(/@/, id, to); return to "/" name }
function watch(n, id,   limit) {
  limit = first(path("memory", two ? "memory.max" : "memory.limit_in_bytes", id))
  most[n] = length(limit) > 18 || limit == "max" ? "-" : known(limit)
  at[n, "cpu"] = path("cpu", "cpu.stat", id); free[n] = !two && first(path("cpu", "cpu.cfs_quota_us", id)) == "-1"
  at[n, "used"] = path("cpuacct", "cpuacct.usage", id)
  at[n, "stat"] = path("memory", "memory.stat", id)
  at[n, "memory"] = path("memory", two ? "memory.current" : "memory.usage_in_bytes", id)
  at[n, "oom"] = path("memory", two ? "memory.events" : "memory.oom_control", id)
  at[n, "io"] = path("blkio", two ? "io.stat" : "blkio.throttle.io_service_bytes", id)
  at[n, "pids"] = path("memory", "cgroup.procs", id); at[n, "net"] = ""; watched[n] = 1
}
function disk(file,   line, part, i, n, seen, r, w) {
  seen = r = w = 0
  while ((getline line < file) > 0) {
    seen = 1; n = split(line, part, " ")
    if (part[2] == "Read") r += part[3]
    else if (part[2] == "Write") w += part[3]
    else for (i = 2; i <= n; i++) { if (index(part[i], "rbytes=") == 1) r += substr(part[i], 8); if (index(part[i], "wbytes=") == 1) w += substr(part[i], 8) }
  }
  close(file); return sprintf("%.0f %.0f", r, w)
}
function container(n,   line, part, got, cpu, used, cache, net, pid) {
  used = first(at[n, "memory"])
  cache = value(at[n, "stat"], two ? "inactive_file" : "total_inactive_file"); if (cache + 0 < used + 0) used -= cache
  if (free[n]) got["nr_periods"] = got["nr_throttled"] = 0
  else { while ((getline line < at[n, "cpu"]) > 0) { split(line, part, " "); got[part[1]] = part[2] } close(at[n, "cpu"]) }
  cpu = got["usage_usec"]
  if (!two) { cpu = first(at[n, "used"]); cpu = length(cpu) > 3 ? substr(cpu, 1, length(cpu) - 3) : cpu == "" ? "" : 0 }
  if (used == "" && (cpu == "" || !two)) { print n, "?"; return }
  if (used != "") used = sprintf("%.0f", used)
  if (at[n, "net"] == "") { pid = first(at[n, "pids"]); if (pid + 0 > 0) at[n, "net"] = "/proc/" pid "/net/dev" }
  net = at[n, "net"] == "" ? "" : traffic(at[n, "net"], 0); if (net == "") { at[n, "net"] = ""; net = "- -" }
  printf "%s %s %s %s %s %s %s %s %s\n", n, known(cpu), known(used), most[n], known(got["nr_periods"]), known(got["nr_throttled"]), known(value(at[n, "oom"], "oom_kill")), disk(at[n, "io"]), net
}
function space(folders,   line, script) { script = "set -- " folders "\n" df; while ((script | getline line) > 0) print line; close(script) }
function reading(   part, n, net) {
  split(first("/proc/uptime") " " first("/proc/loadavg"), part, " "); print "t", part[1], part[3], part[4], part[5]
  print "c" ticks()
  print "m", memory()
  net = traffic("/proc/net/dev", 1); print "n", net == "" ? "- -" : net
  print "p", pressure("/proc/pressure/cpu"), pressure("/proc/pressure/memory"), pressure("/proc/pressure/io")
  for (n in watched) container(n)
}
BEGIN { root = "/sys/fs/cgroup"; df = ENVIRON["swarmdeck_disks"]; n = split(cards, names, " "); for (i = 1; i <= n; i++) card[names[i]] = 1 }
$1 == "+" { if (!learned) learned = learn($4, $3); if (learned) watch($2, $3); else print "? where" }
$1 == "-" { delete watched[$2] }
$1 == "d" { space(substr($0, 3)) }
$1 == "t" { reading(); print "."; fflush() }
`

/** The whole program appears in the node's `ps` output, so the indentation is stripped to shorten it. */
const packed = program.trim().replaceAll(/\n\s*/g, '\n')

/**
 * The shell script that starts the program. It first prints the hostname and kernel version.
 * Network traffic is summed over the interfaces that are backed by a device. If there are none, as in a container,
 * the eth* and en* interfaces are used.
 */
export const readerScript = (diskScript: string): string => `
export swarmdeck_disks=${shellQuote(diskScript)}
echo "machine $(uname -n) $(uname -r)"
n=
for i in /sys/class/net/*/device; do [ -e "$i" ] && { i=\${i%/device}; n="$n \${i##*/}"; }; done
[ -n "$n" ] || for i in /sys/class/net/e[tn]*; do [ -e "$i" ] && n="$n \${i##*/}"; done
command -v awk >/dev/null || { echo 'awk is not installed' >&2; exit 127; }
a=awk
case $(awk -W version 2>&1 </dev/null) in mawk*) a='awk -W interactive';; esac
exec $a -v "cards=$n" ${shellQuote(packed)}`

const configuredRootDir = String.raw`"$(sed -n 's/.*"data-root"[^"]*"\([^"]*\)".*/\1/p' /etc/docker/daemon.json 2>/dev/null | grep . || echo /var/lib/docker)"`

/**
 * Reads folders and then the mount table, and prints the writable local file systems at or below the folders. It
 * never accesses a folder, because that blocks on a hung share. A tmpfs below a folder belongs to the system.
 */
const selectMounts = String.raw`
NR == FNR { sub(/\/?$/, "/"); folders[$0]; next }
{ point = $2; gsub(/\\040/, " ", point); sub(/\/?$/, "/", point); type[point] = $3
  local[point] = $3 ~ /^(ext[234]|xfs|btrfs|zfs|f2fs|bcachefs|vfat|exfat|ntfs3|fuseblk|tmpfs)$/ && $4 ~ /^rw/ }
END { for (folder in folders) { above = ""
    for (point in local) if (index(point, folder) == 1) { if (point == folder || type[point] != "tmpfs") used[point] } else if (index(folder, point) == 1 && length(point) > length(above)) above = point
    if (!(folder in local)) used[above] }
  for (point in used) if (local[point]) print (point == "/" ? point : substr(point, 1, length(point) - 1)) }`

/**
 * Prints a `d` line for Docker's directory, then one for containerd's, and then the `v` lines for the folders in `$@`.
 * @param rootDir Docker's data root, or null if Docker is down
 */
export const buildDiskScript = (rootDir: string | null, hasContainerdStore: boolean): string => String.raw`
${hasContainerdStore ? containerdRootFunction : ''}
space() { echo $1 $({ $3 df -Pk "$2" && $3 df -Pi "$2"; } 2>/dev/null | sed -nE 's/.* ([0-9]+) +[0-9]+ +(-?[0-9]+) +([0-9]+%|-) .*/\1 \2/p') "$2"; }
for d in ${rootDir === null ? configuredRootDir : shellQuote(rootDir)} ${hasContainerdStore ? '"$(containerd_root)"' : ''}; do
  [ -z "$d" ] || space d "$d"
done
[ $# = 0 ] || printf '%s\n' "$@" | awk ${shellQuote(selectMounts)} - /proc/mounts | while read -r d; do space v "$d" 'timeout -s KILL 5'; done`
