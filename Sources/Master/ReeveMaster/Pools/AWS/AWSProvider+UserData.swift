import ReeveModel

extension AWSProvider {
  /// Returns the user data of an instance, which starts the pool's script in the background.
  ///
  /// cloud-init waits for user data, and the boot doesn't finish before cloud-init. The service has the
  /// settings of `reeve-agent.service`. Its output reaches the console, where operators can read it without a login.
  /// - Parameters:
  ///   - script: The pool's script, which runs the agent in the foreground.
  ///   - setup: Shell commands that run first. If one fails, no agent starts.
  /// - Returns: A script for `/bin/sh`.
  static func userData(running script: String, after setup: String?) -> String {
    """
    #!/bin/sh
    set -eu
    \(setup.map { "sh -ec \($0.shellWord)" } ?? "")
    metadata() { curl -fsS --noproxy '*' --max-time 5 --retry 3 "$@"; }
    if command -v curl >/dev/null; then
      token=$(metadata -X PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 60' http://169.254.169.254/latest/api/token)
      REEVE_NODE_NAME=$(metadata -H "X-aws-ec2-metadata-token: $token" http://169.254.169.254/latest/meta-data/instance-id)
    else
      REEVE_NODE_NAME=$(cat /var/lib/cloud/data/instance-id)
    fi
    export REEVE_NODE_NAME
    script=/run/reeve-pool-agent.sh
    (umask 077 && cat >$script) <<'END_OF_SCRIPT'
    \(script)
    END_OF_SCRIPT
    if [ -d /run/systemd/system ]; then
      systemd-run --no-block --unit reeve-pool-agent --setenv "REEVE_NODE_NAME=$REEVE_NODE_NAME" \\
        -p After=network-online.target -p KillMode=process -p Delegate=yes -p TasksMax=infinity \\
        -p Restart=on-failure -p RestartSec=1 -p StartLimitIntervalSec=10min -p StartLimitBurst=5 \\
        -p StandardOutput=journal+console /bin/sh $script
    else
      setsid /bin/sh $script </dev/null >>/var/log/reeve-pool-agent.log 2>&1 &
    fi

    """
  }
}
