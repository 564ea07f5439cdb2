<#--
  The template of THIRD-PARTY.txt for license-maven-plugin. It includes the file GROUP.txt of this folder for each group of libraries
  that has one. Each group that isn't under the Apache License needs such a file, because most jars don't contain their license.
-->
Third-party software

Balsa contains or needs the following libraries. The file LICENSE has the text of the Apache License 2.0. The folders beside this
file have the license and notice files of each jar that contains any. The file NOTICE names the software in Balsa's own jars.

<#assign groups = []>
<#list dependencyMap as entry>
  <#assign library = entry.getKey() licenses = entry.getValue()>
${library.groupId}:${library.artifactId}:${library.version}  ${licenses?join(", ")}
  <#if !licenses?seq_contains("Apache-2.0") && !.get_optional_template(library.groupId + ".txt", {"parse": false}).exists>
    <#stop "Add the license of ${library.artifactId} as kvstore/packaging/licenses/${library.groupId}.txt">
  </#if>
  <#if !groups?seq_contains(library.groupId)>
    <#assign groups += [library.groupId]>
  </#if>
</#list>
<#list groups as group>
  <#assign text = .get_optional_template(group + ".txt", {"parse": false, "encoding": "UTF-8"})>
  <#if text.exists>

======== ${group} ========

<@text.include/>
  </#if>
</#list>
