// Judges the status of the cluster: what is wrong, what it means, and what to do.
import { duration, number, plural, size } from './format.js';

const NEAR_QUOTA = 0.8;
const BACKUP_LAG_MS_MAX = 60_000;

/** Entries that a healthy member may lack for a moment. */
const LAG_MIN = 20;

export const titles = (members) => members.map(({ member }) => member.name || 'a new member').join(', ');

export const writesPerSecond = (status) =>
  status.members.reduce((sum, { details }) => sum + (details?.writes?.per_second?.at(-1) ?? 0), 0);

/** Whether a member lacks more than the writes of the last second. */
export const isBehind = ({ behind }, status) => number(behind) > Math.max(LAG_MIN, writesPerSecond(status));

/** The members that count towards the quorum. */
export const votersOf = (status) => status.members.filter((one) => !one.member.isLearner && !one.pending_voter);

/** How many voters may fail before writes stop. */
export const tolerance = (voters) => Math.floor((voters - 1) / 2);

/** Returns { level: 'warn' or 'bad', title, advice } for each condition, the worst first. An alarm adds itself. */
export function assess(status) {
  const voters = votersOf(status);
  const silent = status.members.filter(({ error, member }) => error && member.name);
  const silentVoters = voters.filter(({ error }) => error);
  const findings = [...alarms(status)];
  if (!status.leader) {
    findings.unshift(withoutLeader(voters.length, silentVoters));
  } else if (silent.length > 0) {
    findings.push(incomplete(voters.length, silent, silentVoters));
  }
  for (const member of status.members.filter((one) => one.pending_voter && !one.error)) {
    findings.push({
      level: 'warn',
      title: `${titles([member])} doesn’t vote yet`,
      advice: 'It is copying the data, and counts towards the quorum once it has caught up.',
    });
  }
  if (status.members.some(({ member, error }) => !member.name && error)) {
    findings.push({
      level: 'warn',
      title: 'A new member hasn’t started yet',
      advice: 'It was added to the cluster. Start it, or remove it again.',
    });
  }
  for (const member of status.members.filter((one) => one.details?.problem && !one.pending_voter)) {
    findings.push({
      level: 'warn',
      title: `${titles([member])} serves no clients`,
      advice: `It reports that ${member.details.problem}.`,
    });
  }
  for (const member of status.members.filter((one) => !one.error && isBehind(one, status))) {
    findings.push({
      level: 'warn',
      title: `${titles([member])} is ${plural(member.behind, 'entry')} behind`,
      advice: 'It is catching up, or its disk or network is slower than the writes.',
    });
  }
  return findings.concat(nearQuota(status), backupProblems(status));
}

function backupProblems(status) {
  return status.members
    .flatMap(({ member, details }) => (details?.backup ? { name: member.name, ...details.backup } : []))
    .filter(({ error, lag_ms }) => error || number(lag_ms) > BACKUP_LAG_MS_MAX)
    .map(({ name, error, lag_ms }) => ({
      level: 'warn',
      title: error ? `The backup fails on ${name}` : `The backup is ${duration(number(lag_ms) / 1000)} behind`,
      advice: `Writes continue, but the latest ones may not be restorable: ${error || 'the uploads are slow.'}`,
    }));
}

function withoutLeader(voters, silentVoters) {
  const needed = Math.floor(voters / 2) + 1;
  const answering = voters - silentVoters.length;
  return {
    level: 'bad',
    title: 'No leader: writes fail',
    advice:
      answering < needed
        ? `Only ${answering} of ${voters} voters answer, and ${needed} are needed. Start ${titles(silentVoters)}.`
        : 'The members are electing a leader. This usually takes about a second.',
  };
}

function incomplete(voters, silent, silentVoters) {
  const spare = tolerance(voters) - silentVoters.length;
  return {
    level: 'warn',
    title: `${titles(silent)} ${silent.length === 1 ? 'doesn’t' : 'don’t'} answer`,
    advice:
      silentVoters.length === 0
        ? 'This doesn’t affect the others, because learners don’t vote.'
        : `The others continue. ${spare > 0 ? `They stop if ${spare + 1} more members fail.` : 'They stop if one more member fails.'}`,
  };
}

function alarms(status) {
  return (status.alarms ?? []).map((raised) => {
    const { memberID, alarm } = raised;
    const member = status.members.find((one) => one.member.ID === memberID);
    const name = member ? titles([member]) : 'a member';
    return alarm === 'NOSPACE'
      ? {
          level: 'bad',
          alarm: raised,
          title: `The store of ${name} is full: writes fail`,
          advice: 'Delete keys and compact the history, or raise --quota-backend-bytes. The alarm then usually ends by itself.',
        }
      : {
          level: 'bad',
          alarm: raised,
          title: `The data of ${name} differs from the other members’`,
          advice: 'It isn’t known which member is wrong, so keep all data directories. Compare the members with etcdctl endpoint hashkv --cluster.',
        };
  });
}

function nearQuota(status) {
  const hasAlarm = (status.alarms ?? []).some(({ alarm }) => alarm === 'NOSPACE');
  return status.members
    .filter(({ details }) => !hasAlarm && details && fill(details) > NEAR_QUOTA)
    .map((member) => ({
      level: 'warn',
      title: `The store of ${titles([member])} is ${Math.floor(100 * fill(member.details))} % full`,
      advice: `Writes fail at ${size(member.details.db_size_quota)}. Delete keys and compact the history.`,
    }));
}

/** The part of the quota that is in use; 0 without a quota. */
export const fill = ({ db_size_in_use, db_size_quota }) =>
  number(db_size_quota) > 0 ? number(db_size_in_use) / number(db_size_quota) : 0;

/** How far a member is behind the leader; a dash if this is unknown. */
export function lag(member, status) {
  if (member.behind === undefined) {
    return '–';
  }
  if (!member.error && !isBehind(member, status)) {
    return 'in sync';
  }
  const perSecond = writesPerSecond(status);
  const seconds = perSecond >= 1 ? Math.round(number(member.behind) / perSecond) : 0;
  return plural(member.behind, 'entry') + (seconds > 0 ? ` (≈ ${plural(seconds, 'second')})` : '');
}
