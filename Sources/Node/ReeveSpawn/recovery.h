// Takes over the tasks of earlier supervisors.
#pragma once

/// Reads the records of earlier supervisors, and restores the unacknowledged results.
/// Running tasks are adopted if this supervisor replaces a killed one.
/// In all other cases they are killed, because their results could not be collected.
void recover_tasks(void);
