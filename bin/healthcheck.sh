#!/bin/bash
# The health check of the Docker image and of docker-compose.yml: asks the container's command for
# /healthz. It uses bash, because Node can take seconds to start on a busy machine.
# Usage: healthcheck.sh [PID]
set -eu
command=$(tr '\0' ' ' <"/proc/${1:-1}/cmdline")

# These commands have no HTTP server, and count as healthy while they run.
without_http='gimps-node (work|dht|judge|test|factor|certify|verify|bench|torture|known|status|results|class( .*)? --join)[ =]'
if [[ $command =~ $without_http ]]; then exit 0; fi

http_option=' --http[ =]([0-9]+)'
if [[ $command =~ $http_option ]]; then port=${BASH_REMATCH[1]}; else port=$GIMPS_NODE_HTTP; fi

exec 3<>"/dev/tcp/127.0.0.1/$port"
printf 'GET /healthz HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n' >&3
read -r _ status _ <&3
[ "$status" = 200 ]
