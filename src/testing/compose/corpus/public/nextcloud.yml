version: '3'

x-deploy: &deploy
  restart_policy:
    condition: any
    delay: 5s
  placement: &placement
    constraints:
      - "node.hostname==worker1"

services:
  db:
    image: mariadb:10.6
    restart: always
    command: --transaction-isolation=READ-COMMITTED --log-bin=binlog --binlog-format=ROW
    volumes:
      - db:/var/lib/mysql
    environment:
      - MYSQL_ROOT_PASSWORD=
      - MYSQL_PASSWORD=
      - MYSQL_DATABASE=nextcloud
      - MYSQL_USER=nextcloud
    deploy: *deploy

  app:
    image: nextcloud
    restart: always
    ports:
      - 8080:80
    links:
      - db
    volumes:
      - nextcloud:/var/www/html
      - ./conf:/var/www/html/config
    env_file: conf/db.env
    environment:
      - MYSQL_HOST=db
    deploy:
      <<: *deploy
      replicas: 2

volumes:
  nextcloud:
  db:
