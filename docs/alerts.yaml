# Rules for Prometheus: name this file under `rule_files`. They expect the job to be called `wordraft`.
groups:
  - name: wordraft
    rules:
      - alert: WordraftDown
        expr: up{job="wordraft"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} does not answer. Start it again; its log says why it stopped."

      - alert: WordraftNodeStopped
        expr: wordraft_node_up == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.node }} of {{ $labels.instance }} has stopped, and stays so. Do what its log says (its disk may be full or failing), then restart the process."

      - alert: WordraftNoLeader
        expr: wordraft_raft_has_leader == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.node }} of {{ $labels.instance }} knows no leader, and nothing can be written there. `wordraft status` says why, and what restores it."

      - alert: WordraftNoMajority
        expr: wordraft_voters_online < (wordraft_voters + 1) / 2 and wordraft_voters > 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "Voters online: {{ $value }}, too few to write anything. Start those that `wordraft status` shows as offline, with their data folders."

      - alert: WordraftNoSpareVoter
        expr: wordraft_failure_tolerance == 0 and wordraft_voters > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The loss of one more voter stops all writes, or loses parts of texts. `wordraft status` says why: start the voters that are offline, or wait for the copies."

      - alert: WordraftCopiesMissing
        expr: max(wordraft_blocks_lacking_copies) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Parts of texts that have too few copies: {{ $value }}. Replace no disk until they are copied. If the number does not fall, see whether stores are full."

      - alert: WordraftRoomInTrouble
        expr: wordraft_kept_room_trouble{code!~"copying|texts_lost"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The kept room {{ $labels.room }} lacks a copy ({{ $labels.code }}). Replace no disk until that is fixed. `wordraft status` says what to do."

      - alert: WordraftTwoClusters
        expr: wordraft_relays_with_other_cluster > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Another relay has a different cluster than {{ $labels.instance }}, and both may accept writes. Give one up, as `wordraft status` says."

      - alert: WordraftServerOffline
        expr: max(wordraft_servers_offline) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Servers that have lost their vote and are offline: {{ $value }}. `wordraft status` names them: start them again, or remove them."

      - alert: WordraftRelayAway
        expr: wordraft_relays_linked < wordraft_relays_known
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is not linked to all other relays. `wordraft status` names them: start them, check the network, or remove them."

      - alert: WordraftManyLeaderChanges
        expr: increase(wordraft_raft_leader_changes_total[15m]) >= 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} leaders in 15 minutes. See whether machines, disks or the network between them are overloaded; `wordraft status --watch` shows who loses the lead."

      - alert: WordraftFailedChanges
        expr: rate(wordraft_raft_proposals_failed_total[15m]) > 5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} changes a second fail at node {{ $labels.node }} of {{ $labels.instance }}. `wordraft status` says what is in their way; if nothing is, clients give up too early."

      - alert: WordraftSlowDisk
        expr: histogram_quantile(0.99, rate(wordraft_disk_sync_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Of a hundred writes to the log of node {{ $labels.node }} of {{ $labels.instance }}, one takes {{ $value | humanizeDuration }}. Move its data folder to a faster disk, or what else uses this one to another."

      - alert: WordraftVerySlowDisk
        expr: histogram_quantile(0.99, rate(wordraft_disk_sync_duration_seconds_bucket[5m])) > 1
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "Of a hundred writes to the log of node {{ $labels.node }} of {{ $labels.instance }}, one takes {{ $value | humanizeDuration }}. Its disk may be failing: see the system's log, and move the data folder."

      - alert: WordraftSlowMembers
        expr: histogram_quantile(0.99, rate(wordraft_peer_round_trip_seconds_bucket[5m])) > 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Voters take {{ $value | humanizeDuration }} to answer their leader. See whether the network to the relay or one of the voters is overloaded; `wordraft status` shows who lags."

      - alert: WordraftStoreFull
        expr: wordraft_store_room_bytes <= 0.05 * (wordraft_store_bytes + wordraft_store_room_bytes)
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.node }} of {{ $labels.instance }} has room for {{ $value | humanize1024 }}B more. Delete texts, free space on its disk, raise --store-max, or start another server."

      - alert: WordraftBlocksDamaged
        expr: increase(wordraft_blocks_damaged_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "The disk of node {{ $labels.node }} of {{ $labels.instance }} gave other bytes than were written. They are fetched again from other members; replace the disk if this comes again."

      - alert: WordraftTextsLost
        expr: wordraft_texts_lost > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Texts with lost parts: {{ $value }}. `wordraft status` names them or their room: add them again, from a backup if need be, or delete them."

      - alert: WordraftSlowReaders
        expr: increase(wordraft_relay_slow_readers_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "The relay {{ $labels.instance }} cut members off that read too slowly. They come back by themselves; its log says when, and in which room. See whether their machine or their network is overloaded."

      - alert: WordraftCountedWrong
        expr: wordraft_members_quarantined > 0
        labels:
          severity: warning
        annotations:
          summary: "A member counted wrong and gets no more tasks. `wordraft status` names it: check its memory and its program, then `wordraft members pardon` it."

      - alert: WordraftClocksDiffer
        expr: max(wordraft_clock_difference_seconds) >= 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The clock of a member is {{ $value | humanizeDuration }} off. If it became the leader, keys would expire at the wrong time. `wordraft status` names it: set its clock, best by NTP, and restart it."

      - alert: WordraftEntriesLost
        expr: wordraft_members_lost_entries > 0
        labels:
          severity: warning
        annotations:
          summary: "A member's disk lost log entries that the member had acknowledged; the cluster sends them again. `wordraft status` names the member: replace its disk, unless its data folder was restored from an older copy."

      - alert: WordraftStatesDiffer
        expr: wordraft_trouble{code="states_differ"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Two members hold different data. `wordraft status` names them: trust neither until you know which is wrong, and let that one join again with an empty data folder."

      - alert: WordraftDiskStalled
        expr: wordraft_trouble{code="disk_stalled"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The disk of node {{ $labels.node }} of {{ $labels.instance }} does not answer. The other members take over its work if they can. Check whether the disk is full, failing or overloaded."

      - alert: WordraftTrouble
        expr: wordraft_trouble{code!~"states_differ|texts_lost|disk_stalled"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.node }} of {{ $labels.instance }} has trouble ({{ $labels.code }}). `wordraft status` says in words what it is, and what ends it."
