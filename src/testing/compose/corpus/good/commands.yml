version: "3.8"
services:
  shell:
    image: busybox:1.36
    command: sh -c 'echo "two words" && exec sleep  1d'
    entrypoint: /bin/entry --flag "a b"
  list:
    image: registry.example.com:5000/team/tool@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
    command: ["--one", "two three", "4"]
    entrypoint: ["/bin/tool", ""]
    working_dir: /srv/app
    user: "1000:1000"
    hostname: "{{.Node.Hostname}}-{{.Task.Slot}}"
    domainname: example.org
    tty: true
    stdin_open: true
    read_only: true
    init: true
    stop_signal: SIGINT
    stop_grace_period: 1m30s
  none:
    image: docker.io/library/busybox
    command: []
    entrypoint: []
    init: false
    tty: false
    stdin_open: false
    read_only: false
    stop_grace_period: 0s
  emptyText:
    image: busybox
    command: ""
    entrypoint: ""
