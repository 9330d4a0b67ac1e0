version: "3.8"
services:
  web:
    image: nginx:1.25
    configs: [conf]
    secrets: [key]
  old:
    image: nginx:1.25
  db:
    image: postgres:16
configs: {conf: {file: a.txt}, gone: {file: a.txt}}
secrets: {key: {file: a.txt, labels: {a: b}}}
