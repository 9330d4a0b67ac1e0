#!/usr/bin/env bash
# The baseline for the setup benchmark: creates a swarm on fresh servers with the Docker CLI over SSH, then tests
# the overlay network between all nodes. Managers join one at a time; workers and tests run in parallel.
# Usage: setupByHand.sh MANAGERS IMAGE HOST…
# Set SSH_COMMAND to the ssh command, including its options.
set -euo pipefail
managers=$1 image=$2; shift 2
hosts=("$@") first=$1
on() { local host=$1; shift; $SSH_COMMAND "root@$host" "$@"; }
format_all_ready='{{.Status}} {{.ManagerStatus}}'

on "$first" docker swarm init --advertise-addr "$first" >/dev/null
manager_token=$(on "$first" docker swarm join-token -q manager)
worker_token=$(on "$first" docker swarm join-token -q worker)

for ((i = 1; i < managers; i++)); do
  on "${hosts[$i]}" docker swarm join --token "$manager_token" --advertise-addr "${hosts[$i]}" "$first:2377" >/dev/null
  # Wait until this manager is reachable before the next one joins.
  until [ "$(on "$first" docker node ls --format "'$format_all_ready'" | grep -cE '^Ready (Leader|Reachable)$')" = $((i + 1)) ]; do sleep 0.5; done
done
for ((i = managers; i < ${#hosts[@]}; i++)); do
  on "${hosts[$i]}" docker swarm join --token "$worker_token" --advertise-addr "${hosts[$i]}" "$first:2377" >/dev/null &
done
wait
until [ "$(on "$first" docker node ls --format "'$format_all_ready'" | grep -c '^Ready')" = "${#hosts[@]}" ]; do sleep 0.5; done

on "$first" docker network create --driver overlay by-hand >/dev/null
on "$first" docker service create --quiet --detach --name by-hand --mode global --network by-hand "$image" \
  sh -c "'mkdir -p /tmp/w && echo well >/tmp/w/index.html && exec httpd -f -p 8080 -h /tmp/w'" >/dev/null
until [ "$(on "$first" docker service ps by-hand --format "'{{.CurrentState}}'" | grep -c '^Running')" = "${#hosts[@]}" ]; do sleep 0.5; done

container='$(docker ps -q --filter label=com.docker.swarm.service.name=by-hand)'
addresses=()
for host in "${hosts[@]}"; do addresses+=("$(on "$host" "docker inspect --format '{{(index .NetworkSettings.Networks \"by-hand\").IPAddress}}' $container")"); done
# A task is running before the other nodes learn its address through gossip, and Docker can take a minute to repair
# a lost message. Like Swarmdeck, the script therefore retries.
test_overlay() {
  local deadline=$((SECONDS + 90))
  until on "$1" "for address in ${addresses[*]}; do docker exec $container sh -c \"printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc -w 3 \$address 8080\" | grep -q well || exit 1; done"; do
    echo "$1 cannot reach every container after $SECONDS s" >&2
    ((SECONDS < deadline)) || return 1
    sleep 0.3
  done
}
tests=()
for host in "${hosts[@]}"; do
  test_overlay "$host" &
  tests+=($!)
done
for test in "${tests[@]}"; do wait "$test" || { echo "a pair of nodes cannot reach each other over the overlay network" >&2; exit 1; }; done

on "$first" docker service rm by-hand >/dev/null
until on "$first" docker network rm by-hand >/dev/null 2>&1; do sleep 0.5; done
