/** Solutions that version 0.12.0 wrote, each with the trace hash of its run. Do not regenerate them. */
export const SOLUTIONS: readonly { name: string; url: string; traceHash: string }[] = [
  {
    name: "a watch",
    url: "http://localhost:7100/?simulate=1&delay=20&apply=whole&tiebreak=on&stale=end&at=1.9&actions=i65WSiwJLVayMjQ2AAEdpcTkksz8PCWraqXszLwUJSulkqLEvOK01CLdnNTElNSi4ozMAiUdpbz8lFTPFCUrw9raWAA&exercise=NcqxCoAgFEDRX5E7S0vb2xv6hmiIfKQkOvSGQPz3cGi95zYsWVaEJetpqRY8pq_9xVlUV2rQCc9Vj4w07lQCgo4Bz-A1IHP3xFTsQba9fw&solution=dZDNagMxDITfZc4-bAqFoDfoIceeSg_KWktMHHnrn4TW-N2L2U26UKLTCGn0DargMbugCfRRwfk9gXZDL7NOQBVnpxaE0TvRDHMXVKF8ERBYFQY2SALhxnk8weAs3yBMsbju0WDlzYJeWmvmgXrKivJVJHXjXVFFmCXysoi55H-MK_vS48zCcYPU4r1BkujYux8-egFN7JMYBB3_mpXULev57C4SSj4k0OswDNvo--dvipxOG_yutU8DW5boy4cXc_sF",
    traceHash: "5d3c201d0d13012f",
  },
  {
    name: "a Get at a cut-off follower",
    url: "http://localhost:7100/?simulate=1&delay=20&apply=whole&tiebreak=on&stale=end&at=1.9&actions=i65WSiwJLVayMjQ2AAEdpcTkksz8PCWraqXszLwUJSulkqLEvOK01CLdnNTElNSi4ozMAiUdpbz8lFTPFCUrw9raWAA&exercise=NcqxCoAgFEDRX5E7S0Pj2xv6hmiIfKQkOvSGQPz3cGi95zYsWVaEJetpqRY8pq_9xVlUV2rQCc9Vj4w07lQCgo4Bz-A1IHP3xFTsQba9fw&solution=dZDLTsQwDEX_5a69oDOMhPwHSLBkVXVhWk8nmtCUPJCGKv-OQqNSgcgqlm-OT7xA-mjcFMDtAokvAdzclUO1A15gwpOO0t_AZ7FBCVczDWDM4qP5DhFG79JcMO2ho7ahI93Tqetypo17-s2tGK_vSUMEbTde4Gb1sgYxamle9QbG2SdTqg-xScEAYXKDPg7gAyGoN2LNp7xa3Wzd1P8UdUTJV240b-pSfA7gYph3yse_u6jOFxWLXfLh32TvJVx2lk3OHWFI6-_Wha-P8xc",
    traceHash: "9d29d370e04cc398",
  },
  {
    name: "a Get at a follower that cannot send",
    url: "http://localhost:7100/?simulate=1&delay=20&apply=whole&tiebreak=on&stale=end&at=1.9&actions=i65WSiwJLVayMjQ2AAEdpcTkksz8PCWraqXszLwUJSulkqLEvOK01CLdnNTElNSi4ozMAiUdpbz8lFTPFCUrw9raWAA&exercise=NcqxCoAgFEDRX5E7S1vL2xv6hmiIfKQkOvSGQPz3cGi95zYsWVaEJetpqRY8pq_9xVlUV2rQCc9Vj4w07lQCgo4Bz-A1IHP3xFTsQba9fw&solution=ZZHBTsMwDIbf5T_nsCIxIb8BAi5InKYdTOp1oVlTEgepVH13FBqVieWS_Mkf-7M9g626MCTQYQbrWwI1u7JMfQHNcOlZOrYT6MQ-iUHvhhYE74YeZt1ohs0K0pjFoBXP00sC7Qw-nKrEKtoYxldWWUUevbOsst1cJCXu5MkNbUE6GqSQoxXQnYFy7ERBzbIsZqO9_09b4aJ8ZkkKs51oRhgl8mpEiWXQywTCKWZX1Bf7LCDAYAitPLa_iZNEx95987uXrQdhsH-ipij-GlfdRULWUnYhvEbe7286XJnPwh5XzofbWVSnjZzOV5TNshxLQ9fq1jGun5cf",
    traceHash: "38378f72628f1d57",
  },
  {
    name: "a new node",
    url: "http://localhost:7100/?simulate=1&delay=20&apply=whole&tiebreak=on&stale=end&at=1.9&actions=i65WSiwJLVayMjQ2AAEdpcTkksz8PCWraqXszLwUJSulkqLEvOK01CLdnNTElNSi4ozMAiUdpbz8lFTPFCUrw9raWAA&exercise=NcqxCoAgFEDRX5E7S1PT2xv6hmiIfKQkOvSGQPz3cGi95zYsWVaEJetpqRY8pq_9xVlUV2rQCc9Vj4w07lQCgo4Bz-A1IHP3xFTsQba9fw&solution=Zc2xCoNAEATQf5l6Be1k_yBgaxVSLLeXeCgnuFqEY_89HJrKaWceUyBhT2s28LNA9tHAXVtDVwMuSDbEj4Qv-C2LRcKcsoIhqk1eNcKd_rq_82sdNrEJhCoeCu7cXwQ9NqnD8_nE_gM",
    traceHash: "2a554063ddb66c2c",
  },
  {
    name: "a lock at a paused leader",
    url: "http://localhost:7100/?simulate=1&delay=20&apply=whole&tiebreak=on&stale=end&at=1.9&actions=i65WSiwJLVayMjQ2AAEdpcTkksz8PCWraqXszLwUJSulkqLEvOK01CLdnNTElNSi4ozMAiUdpbz8lFTPFCUrw9raWAA&exercise=NcqxCoAgFEDRX5E7S1vL2xv6hmiIfKQkOvSGQPz3cGi95zYsWVaEJetpqRY8pq_9xVlUV2rQCc9Vj4w07lQCgo4Bz-A1IHP3xFTsQba9fw&solution=ddDBCsIwDAbgd_nPFZx6kLyBD-BJPIQ1Y2VbO5ruIKXvLmMq89CcAsmXH5LBbXLBK-iRwemuoOa4lvlMQBmD8xaEdnTiE8y3oQzPk4DA3sPABlEQxtAOMBjkBUIXF7cSH6zcLOhUSjG_pGrUzIvKjjU7da6qKLpMNXapshTZayfxMApbidq7uXLjWv9NZO3_1dPALpHXxe2tGy5v",
    traceHash: "98620ceeed128507",
  },
];
