/*
 * A client of an iSCSI disk. It keeps each number in the block of that number.
 *
 *   iscsi-numbers URL INITIATOR NUMBER   stores it; exit code 0 after the disk has confirmed it
 *   iscsi-numbers URL INITIATOR          prints all stored numbers
 *   iscsi-numbers URL INITIATOR naa      prints the identities of the disk
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>

enum { BLOCK = 512, AT_ONCE = 128, BLOCKS = 16384, TIMEOUT_S = 10 };

static int is_done(struct iscsi_context *session, struct scsi_task *task)
{
  if (task != NULL && task->status == SCSI_STATUS_GOOD) return 1;
  fprintf(stderr, "%s\n", iscsi_get_error(session));
  return 0;
}

static int list(struct iscsi_context *session, int lun)
{
  for (uint32_t from = 0; from < BLOCKS; from += AT_ONCE) {
    struct scsi_task *task =
        iscsi_read10_sync(session, lun, from, AT_ONCE * BLOCK, BLOCK, 0, 0, 0, 0, 0);
    if (!is_done(session, task)) return 1;
    for (uint32_t at = 0; at < AT_ONCE; at += 1) {
      const char *text = (const char *)task->datain.data + at * BLOCK;
      if (strtoul(text, NULL, 10) == from + at && *text != '\0') puts(text);
    }
    scsi_free_scsi_task(task);
  }
  return 0;
}

static int store(struct iscsi_context *session, int lun, const char *number)
{
  unsigned char block[BLOCK] = {0};
  uint32_t at = (uint32_t)strtoul(number, NULL, 10);
  strncpy((char *)block, number, BLOCK - 1);
  return !is_done(session, iscsi_write10_sync(session, lun, at, block, BLOCK, BLOCK, 0, 0, 0, 0, 0));
}

/* SPC-4, 7.8.6: the designators of type 3 in the page Device Identification. */
static int identify(struct iscsi_context *session, int lun)
{
  struct scsi_task *task = iscsi_inquiry_sync(session, lun, 1, 0x83, 255);
  if (!is_done(session, task)) return 1;
  const unsigned char *page = task->datain.data;
  for (int at = 4; at + 4 <= task->datain.size; at += 4 + page[at + 3]) {
    if ((page[at + 1] & 15) != 3 || at + 4 + page[at + 3] > task->datain.size) continue;
    for (int byte = 0; byte < page[at + 3]; byte += 1) printf("%02x", page[at + 4 + byte]);
    puts("");
  }
  return 0;
}

int main(int argc, char **argv)
{
  if (argc < 3) return fprintf(stderr, "see the head of iscsi-numbers.c\n"), 2;
  struct iscsi_context *session = iscsi_create_context(argv[2]);
  struct iscsi_url *url = session ? iscsi_parse_full_url(session, argv[1]) : NULL;
  if (url == NULL) return fprintf(stderr, "%s: not the URL of a disk\n", argv[1]), 2;
  iscsi_set_session_type(session, ISCSI_SESSION_NORMAL);
  iscsi_set_targetname(session, url->target);
  iscsi_set_timeout(session, TIMEOUT_S);
  iscsi_set_noautoreconnect(session, 1);
  if (iscsi_full_connect_sync(session, url->portal, url->lun)) {
    return fprintf(stderr, "%s\n", iscsi_get_error(session)), 1;
  }
  int code = argc == 3                      ? list(session, url->lun)
             : strcmp(argv[3], "naa") == 0 ? identify(session, url->lun)
                                           : store(session, url->lun, argv[3]);
  iscsi_logout_sync(session);
  return code;
}
