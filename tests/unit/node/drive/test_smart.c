/* smart: the output of smartctl for each kind of drive. The samples are written after its schema.
 */
#include "node/drive/smart.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

/* Parse JSON that is written with single quotes. */
static struct smart_disk parsed(const char *sample)
{
    struct smart_disk d;
    char text[2048];
    size_t len = strlen(sample);

    assert_in_range(len, 1, sizeof(text));
    for (size_t i = 0; i < len; i++)
        text[i] = (char)(sample[i] == '\'' ? '"' : sample[i]);
    smart_disk_init(&d, "/nonexistent", "sda");
    assert_int_equal(smart_disk_parse(&d, text, len), 0);
    return d;
}

static void an_ata_drive_is_read_by_its_decoded_raw_values(void **state)
{
    const struct smart_disk d = parsed(
        "{'model_name':' Disk\\u001b 8T ','serial_number':'ZA1','rotation_rate':7200,"
        "'smart_status':{'passed':false},'temperature':{'current':55},"
        "'ata_smart_attributes':{'table':["
        "{'id':1,'raw':{'value':99999,'string':'99999'}},"
        "{'id':5,'raw':{'value':8589934600,'string':'8 (2 0)'}},"
        "{'id':187,'raw':{'value':1,'string':'1'}},{'id':197,'raw':{'value':16,'string':'16'}},"
        "{'id':198,'raw':{'value':2,'string':'2'}}]}}");

    (void)state;
    assert_string_equal(d.model, "Disk? 8T");
    assert_string_equal(d.serial, "ZA1");
    assert_int_equal(d.sectors[SMART_REALLOCATED], 8);
    assert_int_equal(d.sectors[SMART_PENDING], 16);
    assert_int_equal(d.sectors[SMART_UNCORRECTABLE], 3);
    assert_true(d.has_failed && d.is_hot);
}

static void a_sas_drive_is_read_by_its_logs(void **state)
{
    const struct smart_disk d =
        parsed("{'scsi_model_name':'SAS 12T','serial_number':'S2','rotation_rate':7200,"
               "'smart_status':{'passed':true},'temperature':{'current':54},"
               "'scsi_grown_defect_list':7,'scsi_pending_defects':{'count':1},"
               "'scsi_error_counter_log':{'read':{'total_uncorrected_errors':4},"
               "'write':{'total_uncorrected_errors':1}}}");

    (void)state;
    assert_string_equal(d.model, "SAS 12T");
    assert_int_equal(d.sectors[SMART_REALLOCATED], 7);
    assert_int_equal(d.sectors[SMART_PENDING], 1);
    assert_int_equal(d.sectors[SMART_UNCORRECTABLE], 5);
    assert_false(d.has_failed || d.is_hot);
    assert_true(d.has_passed);
}

static void an_nvme_drive_that_is_only_hot_has_not_failed(void **state)
{
    const struct smart_disk hot =
        parsed("{'smart_status':{'passed':false},'temperature':{'current':65},"
               "'nvme_smart_health_information_log':{'critical_warning':2,'media_errors':0}}");
    const struct smart_disk worn =
        parsed("{'smart_status':{'passed':false},'temperature':{'current':65},"
               "'nvme_smart_health_information_log':{'critical_warning':4,'media_errors':9}}");

    (void)state;
    assert_true(hot.is_hot && !hot.has_failed);
    assert_true(!worn.is_hot && worn.has_failed);
    assert_int_equal(worn.sectors[SMART_UNCORRECTABLE], 9);
}

static void an_ata_attribute_counts_only_under_its_usual_name(void **state)
{
    const struct smart_disk ssd =
        parsed("{'ata_smart_attributes':{'table':["
               "{'id':5,'name':'Retired_Block_Count','raw':{'string':'3'}},"
               "{'id':197,'name':'Current_Pending_ECC_Cnt','raw':{'string':'1'}},"
               "{'id':198,'name':'Host_Reads_GiB','raw':{'string':'52000'}}]}}");
    const struct smart_disk disk =
        parsed("{'ata_smart_attributes':{'table':["
               "{'id':5,'name':'Reallocated_Sector_Ct','raw':{'string':'3'}},"
               "{'id':187,'name':'Reported_Uncorrect','raw':{'string':'10'}},"
               "{'id':197,'name':'Current_Pending_Sector','raw':{'string':'1'}},"
               "{'id':198,'name':'Offline_Uncorrectable','raw':{'string':'2'}}]}}");

    (void)state;
    assert_int_equal(ssd.sectors[SMART_REALLOCATED], 3);
    assert_int_equal(ssd.sectors[SMART_PENDING], SMART_UNKNOWN);
    assert_int_equal(ssd.sectors[SMART_UNCORRECTABLE], SMART_UNKNOWN);
    assert_int_equal(disk.sectors[SMART_REALLOCATED], 3);
    assert_int_equal(disk.sectors[SMART_PENDING], 1);
    assert_int_equal(disk.sectors[SMART_UNCORRECTABLE], 12);
}

static void a_sas_warning_is_no_failure(void **state)
{
    const struct smart_disk hot =
        parsed("{'smart_status':{'passed':false,'scsi':{'asc':11,'ascq':1}}}");
    const struct smart_disk other =
        parsed("{'smart_status':{'passed':false,'scsi':{'asc':11,'ascq':3}}}");
    const struct smart_disk dying =
        parsed("{'smart_status':{'passed':false,'scsi':{'asc':93,'ascq':1}}}");

    (void)state;
    assert_true(hot.is_hot && !hot.has_failed && hot.caution == SMART_CAUTION_NONE);
    assert_true(!other.is_hot && !other.has_failed && other.caution == SMART_CAUTION_OTHER);
    assert_true(dying.has_failed);
}

static void an_nvme_drive_at_its_rated_writes_fails_only_without_spare_blocks(void **state)
{
    const struct smart_disk worn =
        parsed("{'smart_status':{'passed':false},"
               "'nvme_smart_health_information_log':{'critical_warning':6,'percentage_used':100}}");
    const struct smart_disk exhausted =
        parsed("{'smart_status':{'passed':false},"
               "'nvme_smart_health_information_log':{'critical_warning':5,'percentage_used':140}}");

    (void)state;
    assert_true(worn.caution == SMART_CAUTION_WORN && worn.is_hot && !worn.has_failed);
    assert_true(exhausted.has_failed);
}

static void no_response_is_unknown_and_never_failing(void **state)
{
    struct smart_disk d = parsed("{'smartctl':{'exit_status':2},'smart_status':7}");

    (void)state;
    assert_true(smart_disk_parse(&d, "{\"smart_status\":{\"passed\":false", 31) < 0);
    assert_false(d.has_failed || d.has_passed || d.is_hot);
    for (unsigned c = 0; c < SMART_COUNTERS; c++)
        assert_int_equal(d.sectors[c], SMART_UNKNOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_ata_drive_is_read_by_its_decoded_raw_values),
        cmocka_unit_test(a_sas_drive_is_read_by_its_logs),
        cmocka_unit_test(an_nvme_drive_that_is_only_hot_has_not_failed),
        cmocka_unit_test(an_ata_attribute_counts_only_under_its_usual_name),
        cmocka_unit_test(a_sas_warning_is_no_failure),
        cmocka_unit_test(an_nvme_drive_at_its_rated_writes_fails_only_without_spare_blocks),
        cmocka_unit_test(no_response_is_unknown_and_never_failing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
